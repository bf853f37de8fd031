//! What is known of a Python value while a locustfile is translated.

/// The identity of a list or dictionary: a change through one name shows under all its names.
pub(crate) type Identity = usize;

/// A value. Constants are computed during the import, the rest by templates.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Value {
    /// The result of code that was not translated.
    Unknown,
    None,
    Bool(bool),
    Int(i64),
    Float(f64),
    Text(Vec<Piece>),
    /// A list, tuple or range.
    List(Identity, Vec<Value>),
    Dict(Identity, Vec<(String, Value)>),
    Computed(Computed),
    /// A random number between two bounds, which `wait` can take as a range.
    Uniform(f64, f64),
    /// Conditions keep their structure, since one about a response may become a check.
    Compare(&'static str, Box<Value>, Box<Value>),
    Not(Box<Value>),
    And(Box<Value>, Box<Value>),
    Or(Box<Value>, Box<Value>),
    /// A part of the response to a request, by the number of that.
    Response(usize, Part),
    /// A built-in or imported name, such as `random.choice`.
    Imported(String),
    /// A function of the file, and its first argument if it is a bound method.
    Function(usize, Option<Box<Value>>),
    Class(usize),
    /// The user, or a task set that it runs.
    Object(usize),
    /// `super()` for an object, in a method of a class.
    Super(usize, usize),
    Client,
    /// A `wait_time`, as a scenario writes it.
    WaitTime(String),
}

/// A piece of a text.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Piece {
    Literal(String),
    Computed(Computed),
    /// `self.host`, which `-H` may replace.
    Host,
}

/// An expression of the template language.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Computed {
    /// It can be an operand without further parentheses.
    pub(crate) code: String,
    pub(crate) kind: Kind,
    /// Whether it gives the same value whenever it is evaluated, and cannot fail.
    pub(crate) is_stable: bool,
}

/// The type of a value.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Kind {
    Any,
    None,
    /// `None` or something else.
    Optional,
    Int,
    Text,
    List,
    /// Its keys, each with whether it is always there.
    Dict(Vec<(String, bool)>),
}

/// A part of a response.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Part {
    Whole,
    Status,
    Text,
    /// The keys and indexes that lead to a value of the body, and whether the last one may be missing.
    Json(Vec<Value>, bool),
    Headers,
    Header(String),
    Cookies,
    Cookie(String),
    /// The match of a pattern in the body, or a group of it.
    Match(String, Option<i64>),
    Elapsed,
    Seconds,
}

impl Value {
    pub(crate) fn text(text: impl Into<String>) -> Self {
        Self::join([Piece::Literal(text.into())])
    }

    /// A text of pieces, with adjacent literals merged.
    pub(crate) fn join(pieces: impl IntoIterator<Item = Piece>) -> Self {
        let mut joined = Vec::new();
        for piece in pieces {
            match (joined.last_mut(), piece) {
                (_, Piece::Literal(text)) if text.is_empty() => {}
                (Some(Piece::Literal(before)), Piece::Literal(text)) => before.push_str(&text),
                (_, piece) => joined.push(piece),
            }
        }
        Self::Text(joined)
    }

    /// An expression that may give another value each time, or fail.
    pub(crate) fn computed(code: String, kind: Kind) -> Self {
        Self::Computed(Computed { code, kind, is_stable: false })
    }

    /// A variable that is set once.
    pub(crate) fn variable(name: String, kind: Kind) -> Self {
        Self::Computed(Computed { code: name, kind, is_stable: true })
    }

    /// The value as a condition: a response is true unless its status is an error.
    pub(crate) fn into_condition(self) -> Self {
        match self {
            Self::Response(exchange, Part::Whole) => {
                Self::Compare("<", Box::new(Self::Response(exchange, Part::Status)), Box::new(Self::Int(400)))
            }
            value => value,
        }
    }

    pub(crate) fn negate(self) -> Self {
        match (self.truth(), self) {
            (Some(truth), _) => Self::Bool(!truth),
            (None, value) => Self::Not(Box::new(value)),
        }
    }

    pub(crate) fn as_str(&self) -> Option<&str> {
        match self {
            Self::Text(pieces) => match &pieces[..] {
                [] => Some(""),
                [Piece::Literal(text)] => Some(text),
                _ => None,
            },
            _ => None,
        }
    }

    pub(crate) fn as_f64(&self) -> Option<f64> {
        match self {
            Self::Int(number) => Some(*number as f64),
            Self::Float(number) => Some(*number),
            _ => None,
        }
    }

    /// The values directly in this one.
    pub(crate) fn children(&self) -> Vec<&Self> {
        match self {
            Self::List(_, items) => items.iter().collect(),
            Self::Dict(_, entries) => entries.iter().map(|(_, value)| value).collect(),
            Self::Compare(_, left, right) | Self::And(left, right) | Self::Or(left, right) => vec![left, right],
            Self::Not(value) => vec![value],
            _ => Vec::new(),
        }
    }

    pub(crate) fn is_constant(&self) -> bool {
        match self {
            Self::None | Self::Bool(_) | Self::Int(_) | Self::Float(_) => true,
            Self::List(..) | Self::Dict(..) => self.children().into_iter().all(Self::is_constant),
            _ => self.as_str().is_some(),
        }
    }

    pub(crate) fn is_stable(&self) -> bool {
        match self {
            Self::Computed(computed) => computed.is_stable,
            Self::Uniform(..) => false,
            Self::Text(pieces) => pieces.iter().all(|piece| !matches!(piece, Piece::Computed(code) if !code.is_stable)),
            _ => self.children().into_iter().all(Self::is_stable),
        }
    }

    /// Whether Python takes it for true, if that is known now.
    pub(crate) fn truth(&self) -> Option<bool> {
        match self {
            Self::None => Some(false),
            Self::Bool(truth) => Some(*truth),
            Self::Int(_) | Self::Float(_) => Some(self.as_f64() != Some(0.0)),
            Self::Text(pieces) if pieces.is_empty() => Some(false),
            Self::Text(pieces) => pieces.iter().any(|piece| matches!(piece, Piece::Literal(_))).then_some(true),
            Self::List(..) | Self::Dict(..) => Some(!self.children().is_empty()),
            _ => None,
        }
    }

    pub(crate) fn kind(&self) -> Kind {
        match self {
            Self::None => Kind::None,
            Self::Int(_) | Self::Response(_, Part::Status) => Kind::Int,
            Self::Text(_) | Self::Response(_, Part::Text | Part::Match(_, Some(_))) => Kind::Text,
            Self::List(..) => Kind::List,
            Self::Dict(_, entries) => Kind::Dict(entries.iter().map(|(key, _)| (key.clone(), true)).collect()),
            Self::Computed(computed) => computed.kind.clone(),
            Self::Response(_, Part::Json(_, true) | Part::Header(_) | Part::Cookie(_)) => Kind::Optional,
            _ => Kind::Any,
        }
    }

    /// About how many bytes it takes; `None` if it nests deeper than allowed.
    pub(crate) fn size(&self, depth_max: usize) -> Option<usize> {
        let own = match self {
            Self::Text(pieces) => pieces.iter().map(Piece::size).sum(),
            Self::Computed(computed) => computed.code.len(),
            Self::Dict(_, entries) => entries.iter().map(|(key, _)| key.len()).sum(),
            _ => 0,
        };
        let children = self.children().into_iter().map(|child| child.size(depth_max.checked_sub(1)?));
        Some(size_of::<Self>() + own + children.sum::<Option<usize>>()?)
    }

    /// The same with a changed list or dictionary in place of its earlier state, wherever that is in it.
    pub(crate) fn replace(&self, changed: &Self) -> Self {
        match (self, changed) {
            (Self::List(own, _), Self::List(other, _)) | (Self::Dict(own, _), Self::Dict(other, _)) if own == other => {
                changed.clone()
            }
            (Self::List(identity, items), _) => {
                Self::List(*identity, items.iter().map(|item| item.replace(changed)).collect())
            }
            (Self::Dict(identity, entries), _) => Self::Dict(
                *identity,
                entries.iter().map(|(key, value)| (key.clone(), value.replace(changed))).collect(),
            ),
            _ => self.clone(),
        }
    }
}

impl Piece {
    fn size(&self) -> usize {
        size_of::<Self>()
            + match self {
                Self::Literal(text) | Self::Computed(Computed { code: text, .. }) => text.len(),
                Self::Host => 0,
            }
    }
}

impl Kind {
    /// The type of a value that is of this type or the other.
    pub(crate) fn union(self, other: Self) -> Self {
        match (self, other) {
            (Self::Dict(mut keys), Self::Dict(others)) => {
                for (key, is_certain) in &mut keys {
                    *is_certain &= others.contains(&(key.clone(), true));
                }
                let new: Vec<_> =
                    others.into_iter().filter(|(key, _)| keys.iter().all(|known| known.0 != *key)).collect();
                keys.extend(new.into_iter().map(|(key, _)| (key, false)));
                Self::Dict(keys)
            }
            (Self::Dict(keys), Self::None) | (Self::None, Self::Dict(keys)) => {
                Self::Dict(keys).union(Self::Dict(Vec::new()))
            }
            (one, other) if one == other => one,
            (Self::None | Self::Optional, _) | (_, Self::None | Self::Optional) => Self::Optional,
            _ => Self::Any,
        }
    }
}

/// Sets a key of a dictionary, which keeps its place if it is there.
pub(crate) fn insert(entries: &mut Vec<(String, Value)>, key: String, value: Value) {
    match entries.iter_mut().find(|(known, _)| *known == key) {
        Some(entry) => entry.1 = value,
        None => entries.push((key, value)),
    }
}
