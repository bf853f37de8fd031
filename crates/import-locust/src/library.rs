//! Functions of Python, its standard library and Locust that a scenario has a counterpart of.

use akrida_draft::draft::{Action, Step};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::call::Arguments;
use crate::render::{RANDOM, quote};
use crate::translator::Translator;
use crate::value::{Kind, Part, Value, insert};

/// The items of a list that is written out, such as a `range`.
const ITEMS_MAX: usize = 10_000;

/// What Rust's patterns lack of Python's.
const LOOKAROUNDS: [&str; 6] = ["(?=", "(?!", "(?<=", "(?<!", "(?P=", "\\1"];

impl Translator<'_> {
    pub(crate) fn call_library(&mut self, name: &str, arguments: Arguments) -> Option<Value> {
        match name.split_once('.') {
            Some(("locust", _)) => wait_time(name.rsplit('.').next()?, arguments),
            Some(("random", "choices")) => self.random_choices(arguments),
            Some(("random" | "secrets", function)) => self.call_random(function, &arguments.in_order(&["a", "b"])?),
            Some(_) => self.call_module(name, &arguments.in_order(&["key", "default"])?),
            None if name == "dict" => {
                let mut entries = arguments.positional.first().map_or(Some(Vec::new()), |first| self.entries(first))?;
                arguments.keywords.into_iter().for_each(|(key, value)| insert(&mut entries, key, value));
                Some(self.new_dict(entries))
            }
            None => self.call_builtin(name, &arguments.in_order(&[])?),
        }
    }

    /// Applies a filter of the template language.
    pub(crate) fn filter(&mut self, value: &Value, filter: &str, kind: Kind) -> Option<Value> {
        Some(Value::computed(format!("({} | {filter})", self.code(value)?), kind))
    }

    fn call_builtin(&mut self, name: &str, arguments: &[Value]) -> Option<Value> {
        match (name, arguments) {
            ("super", _) => self.frames.last()?.parent.clone(),
            ("str", [value]) => self.pieces(value).map(Value::join),
            ("int", [Value::Int(number)]) => Some(Value::Int(*number)),
            ("int", [Value::Float(number)]) => Some(Value::Int(*number as i64)),
            ("int", [value]) if value.is_constant() => value.as_str()?.trim().parse().ok().map(Value::Int),
            ("int", [value]) => self.filter(value, "int", Kind::Int),
            ("float", [value]) if value.is_constant() => {
                value.as_f64().or_else(|| value.as_str()?.parse().ok()).map(Value::Float)
            }
            ("float", [value]) => self.filter(value, "float", Kind::Any),
            ("bool", [value]) => Some(value.clone().into_condition().negate().negate()),
            ("abs", [value]) => self.filter(value, "abs", value.kind()),
            ("round", [value]) => self.filter(value, "round | int", Kind::Int),
            ("round", [value, Value::Int(digits)]) => self.filter(value, &format!("round({digits})"), Kind::Any),
            ("min" | "max", [_, _, ..]) => {
                let (kind, values) =
                    (arguments.iter().map(Value::kind).reduce(Kind::union)?, self.new_list(arguments.to_vec()));
                self.filter(&values, name, kind)
            }
            ("len", [value @ (Value::List(..) | Value::Dict(..))]) => Some(Value::Int(value.children().len() as i64)),
            ("len", [value]) => self.filter(value, "length", Kind::Int),
            ("list" | "tuple", [value]) => self.iterate(value).map(|values| self.new_list(values)),
            ("enumerate", [value]) => {
                let pairs = self
                    .iterate(value)?
                    .into_iter()
                    .zip(0..)
                    .map(|(value, at)| self.new_list(vec![Value::Int(at), value]));
                let pairs = pairs.collect();
                Some(self.new_list(pairs))
            }
            ("range", _) => range(arguments).map(|values| self.new_list(values)),
            ("isinstance", [value, Value::Imported(class)]) => {
                let tests = [("list", "sequence"), ("dict", "mapping"), ("str", "string"), ("int", "integer")];
                let (_, test) = tests.into_iter().find(|(known, _)| known == class)?;
                Some(Value::computed(format!("({} is {test})", self.code(value)?), Kind::Any))
            }
            ("hasattr" | "getattr", [owner @ Value::Object(object), attribute, default @ ..]) => {
                let found = self.attribute(owner.clone(), attribute.as_str()?);
                // Locust's own attributes, and those of other modules' classes, are not known here.
                let is_foreign = self.classes[self.objects[*object].0].foreign_base.is_some();
                match (name, found, default) {
                    (_, Some(Value::Unknown), _) => None,
                    (_, None, _) if is_foreign || attribute.as_str() == Some("environment") => None,
                    ("hasattr", Some(Value::Computed(value)), []) => {
                        Some(Value::computed(format!("({} is defined)", value.code), Kind::Any))
                    }
                    ("hasattr", found, []) => Some(Value::Bool(found.is_some())),
                    (_, Some(value @ Value::Computed(_)), [default]) => {
                        let (code, kind) = (self.code(default)?, value.kind().union(default.kind()));
                        self.filter(&value, &format!("default({code})"), kind)
                    }
                    (_, found, _) => found.or(default.first().cloned()),
                }
            }
            _ => None,
        }
    }

    /// The values that a loop over a container sees, if their number is known.
    pub(crate) fn iterate(&self, container: &Value) -> Option<Vec<Value>> {
        match container {
            Value::List(_, values) => Some(values.clone()),
            Value::Dict(_, entries) => Some(entries.iter().map(|(key, _)| Value::text(key)).collect()),
            _ => Some(container.as_str().filter(|text| text.len() <= ITEMS_MAX)?.chars().map(Value::text).collect()),
        }
    }

    fn call_module(&mut self, name: &str, arguments: &[Value]) -> Option<Value> {
        match (name, arguments) {
            ("uuid.uuid4", []) => Some(Value::computed("uuid()".to_owned(), Kind::Text)),
            ("time.time", []) => Some(Value::computed("(now() / 1000)".to_owned(), Kind::Any)),
            ("time.sleep" | "gevent.sleep", [time]) => {
                let action = match time {
                    Value::Uniform(low, high) => Action::Wait(seconds_range(*low, *high)),
                    // `wait` takes no template.
                    Value::Computed(whole) if whole.kind == Kind::Int => {
                        Action::Repeat(self.template(time)?, vec![Step::new(Action::Wait(seconds(1.0)))])
                    }
                    _ => Action::Wait(seconds(time.as_f64()?)),
                };
                self.emit(action);
                Some(Value::None)
            }
            ("json.dumps", [value]) => {
                let mut pieces = Vec::new();
                self.dump(value, &mut pieces)?;
                Some(Value::join(pieces))
            }
            ("json.loads", [Value::Response(exchange, Part::Text)]) => {
                Some(Value::Response(*exchange, Part::Json(Vec::new(), false)))
            }
            ("re.search", [pattern, Value::Response(exchange, Part::Text)]) => {
                let pattern =
                    pattern.as_str().filter(|pattern| !LOOKAROUNDS.iter().any(|sign| pattern.contains(sign)))?;
                Some(Value::Response(*exchange, Part::Match(pattern.to_owned(), None)))
            }
            ("urllib.parse.quote", [text]) => match text.as_str() {
                Some(text) => Some(Value::text(percent_encode(text))),
                None => self.filter(text, "urlencode", Kind::Text),
            },
            ("os.getenv" | "os.environ.get", [name]) => self.environment_variable(name, None),
            ("os.getenv" | "os.environ.get", [name, default]) => self.environment_variable(name, Some(default)),
            ("requests.auth.HTTPBasicAuth", [_, _]) => Some(self.new_list(arguments.to_vec())),
            _ => None,
        }
    }

    /// The default of a variable of the environment, or else a variable to fill in.
    pub(crate) fn environment_variable(&mut self, name: &Value, default: Option<&Value>) -> Option<Value> {
        let name = name.as_str()?;
        if let Some(default) = default {
            self.note(format!("the environment variable {name} is not read: its default is used"));
            return Some(default.clone());
        }
        let variable = self.add_constant(name, "".into());
        self.note(format!("the variable `{variable}` is empty: set it to ${{{name}}} to read the environment"));
        Some(Value::variable(variable, Kind::Text))
    }

    fn call_random(&mut self, function: &str, arguments: &[Value]) -> Option<Value> {
        let between = |this: &mut Self, low: &Value, high: &Value| {
            Some(Value::computed(format!("random_int({}, {})", this.code(low)?, this.code(high)?), Kind::Int))
        };
        match (function, arguments) {
            ("random", []) => Some(Value::computed(RANDOM.to_owned(), Kind::Any)),
            ("uniform", [low, high]) => Some(Value::Uniform(low.as_f64()?, high.as_f64()?)),
            ("randint", [low, high]) => between(self, low, high),
            ("randrange", [low @ .., end]) if low.len() <= 1 => {
                let high = self.binary("Sub", end.clone(), Value::Int(1))?;
                between(self, low.first().unwrap_or(&Value::Int(0)), &high)
            }
            ("choice", [population]) => {
                if let Some(text) = population.as_str() {
                    return Some(Value::computed(format!("random_choice({} | list)", quote(text)), Kind::Text));
                }
                let kind = population.children().into_iter().map(Value::kind).reduce(Kind::union).unwrap_or(Kind::Any);
                Some(Value::computed(format!("random_choice({})", self.code(population)?), kind))
            }
            _ => None,
        }
    }

    /// `random.choices(population, weights, k=…)`
    fn random_choices(&mut self, mut arguments: Arguments) -> Option<Value> {
        let count =
            arguments.keywords.iter().position(|(name, _)| name == "k").map(|at| arguments.keywords.remove(at).1);
        let Value::Int(count) = count.unwrap_or(Value::Int(1)) else { return None };
        let choice = match &arguments.in_order(&["population", "weights"])?[..] {
            [population] => {
                let population = self.freeze("population", population.clone())?;
                self.call_random("choice", &[population])?
            }
            [Value::List(_, values), Value::List(_, weights)] if count == 1 && values.len() == weights.len() => {
                let weights = weights.iter().map(Value::as_f64).collect::<Option<Vec<_>>>()?;
                let draw = self.freeze("draw", Value::Uniform(0.0, weights.iter().sum()))?;
                let (draw, codes) = (self.code(&draw)?, self.codes(values)?);
                let (last, others) = codes.split_last()?;
                let bounds = (1..).map(|count| weights[..count].iter().sum::<f64>());
                let cases: String = others
                    .iter()
                    .zip(bounds)
                    .map(|(code, bound)| format!("{code} if {draw} < {bound:?} else "))
                    .collect();
                Value::computed(format!("({cases}{last})"), values.iter().map(Value::kind).reduce(Kind::union)?)
            }
            _ => return None,
        };
        let count = usize::try_from(count).ok()?;
        self.charge(&choice, count)?;
        Some(self.new_list(vec![choice; count]))
    }
}

fn percent_encode(text: &str) -> String {
    const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'_').remove(b'.').remove(b'-').remove(b'~').remove(b'/');
    utf8_percent_encode(text, ENCODED).to_string()
}

fn range(arguments: &[Value]) -> Option<Vec<Value>> {
    let (from, to, step) = match *arguments {
        [Value::Int(to)] => (0, to, 1),
        [Value::Int(from), Value::Int(to)] => (from, to, 1),
        [Value::Int(from), Value::Int(to), Value::Int(step @ 1..)] => (from, to, step as usize),
        _ => return None,
    };
    let values: Vec<_> = (from..to).step_by(step).take(ITEMS_MAX + 1).map(Value::Int).collect();
    (values.len() <= ITEMS_MAX).then_some(values)
}

fn wait_time(function: &str, arguments: Arguments) -> Option<Value> {
    let parameters: &[&str] = match function {
        "between" => &["min_wait", "max_wait"],
        "constant_throughput" => &["task_runs_per_second"],
        _ => &["wait_time"],
    };
    let numbers = arguments.in_order(parameters)?.iter().map(Value::as_f64).collect::<Option<Vec<_>>>()?;
    Some(Value::WaitTime(match (function, &numbers[..]) {
        ("between", [low, high]) => seconds_range(*low, *high),
        ("constant", [time]) | ("constant_pacing", [time @ 0.0]) => seconds(*time),
        ("constant_pacing", [time]) => format!("pacing {}", seconds(*time)),
        ("constant_throughput", [rate]) => format!("throughput {rate}/s"),
        _ => return None,
    }))
}

/// A duration, to the microsecond.
pub(crate) fn seconds(time: f64) -> String {
    format!("{}s", (time.max(0.0) * 1e6).round() / 1e6)
}

fn seconds_range(one: f64, other: f64) -> String {
    format!("{}..{}", seconds(one.min(other)), seconds(one.max(other)))
}
