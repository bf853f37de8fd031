//! Evaluates expressions.

use crate::binding::{CLIENT_AUTH, CLIENT_HEADERS, Key, Owner};
use crate::response;
use crate::translator::{Translator, USER};
use crate::tree::{Node, dotted, field, index, items, kind};
use crate::value::{Kind, Part, Piece, Value, insert};

/// Expressions and blocks within each other, those of called functions included.
pub(crate) const DEPTH_MAX: usize = 100;

const LOWERCASE: &str = "abcdefghijklmnopqrstuvwxyz";

impl<'t> Translator<'t> {
    pub(crate) fn evaluate(&mut self, node: &'t Node) -> Option<Value> {
        self.depth += 1;
        let value = if self.depth > DEPTH_MAX { None } else { self.evaluate_kind(node) };
        self.depth -= 1;
        let value = value.filter(|value| *value != Value::Unknown && self.charge(value, 1).is_some());
        if value.is_none() && self.cause.is_none() {
            self.cause = dotted(node).or_else(|| dotted(&node["func"]).map(|name| name + "()"));
        }
        value
    }

    pub(crate) fn evaluate_all(&mut self, nodes: &'t Node) -> Option<Vec<Value>> {
        items(nodes).iter().map(|node| self.evaluate(node)).collect()
    }

    /// Evaluates what Python may skip, which therefore must not take steps.
    pub(crate) fn evaluate_pure(&mut self, node: &'t Node) -> Option<Value> {
        self.conditions.push(Value::Unknown);
        let (steps, value) = self.capture(|this| this.evaluate(node));
        self.conditions.pop();
        value.filter(|_| steps.is_empty())
    }

    fn evaluate_kind(&mut self, node: &'t Node) -> Option<Value> {
        match kind(node) {
            "Constant" => constant(&node["value"]),
            "Name" => Some(library_constant(self.look_up(field(node, "id")))),
            "Attribute" => {
                let owner = self.evaluate(&node["value"])?;
                self.attribute(owner, field(node, "attr"))
            }
            "List" | "Tuple" => self.evaluate_all(&node["elts"]).map(|values| self.new_list(values)),
            "Dict" => self.dictionary(node),
            "Subscript" => self.subscript(node),
            "JoinedStr" => self.formatted_string(node),
            "BinOp" => {
                let (left, right) = (self.evaluate(&node["left"])?, self.evaluate(&node["right"])?);
                self.binary(kind(&node["op"]), left, right)
            }
            "UnaryOp" => match (kind(&node["op"]), self.evaluate(&node["operand"])?) {
                ("Not", value) => Some(value.into_condition().negate()),
                ("USub", value) => self.binary("Sub", Value::Int(0), value),
                _ => None,
            },
            "BoolOp" => self.boolean(node),
            "Compare" => self.comparison(node),
            "IfExp" => self.choice(node),
            "NamedExpr" => {
                let value = self.evaluate(&node["value"])?;
                self.assign(&node["target"], value)?;
                self.evaluate(&node["target"])
            }
            "ListComp" | "GeneratorExp" => self.comprehension(node),
            "Call" => self.call(node),
            _ => None,
        }
    }

    pub(crate) fn attribute(&mut self, owner: Value, name: &str) -> Option<Value> {
        match (owner, name) {
            (Value::Imported(module), _) => Some(library_constant(Value::Imported(format!("{module}.{name}")))),
            (Value::Object(USER), "host") => Some(Value::Text(vec![Piece::Host])),
            (Value::Object(object), _) => self.get(&Key::new(Owner::Object(object), name)).or_else(|| {
                let (class, parent) = self.objects[object];
                let method = self.member(class, name, None).map(|member| self.bind_method(member, object));
                method.or(match name {
                    "client" => Some(Value::Client),
                    "user" if object != USER => Some(Value::Object(USER)),
                    "parent" if object != USER => Some(Value::Object(parent)),
                    _ => None,
                })
            }),
            (Value::Super(object, class), _) => {
                self.member(self.objects[object].0, name, Some(class)).map(|member| self.bind_method(member, object))
            }
            (Value::Class(class), _) if self.classes[class].foreign_base.is_none() => self.member(class, name, None),
            (Value::Client, "headers") => self.get(&Key::new(Owner::Object(USER), CLIENT_HEADERS)),
            (Value::Client, "auth") => self.get(&Key::new(Owner::Object(USER), CLIENT_AUTH)),
            (Value::Client, "base_url") => Some(Value::Text(vec![Piece::Host])),
            (Value::Response(exchange, part), _) => response::attribute(exchange, &part, name),
            // Of the texts that are computed, only a UUID has it.
            (Value::Computed(uuid), "hex") if uuid.kind == Kind::Text => {
                Some(Value::computed(format!("({} | replace(\"-\", \"\"))", uuid.code), Kind::Text))
            }
            _ => None,
        }
    }

    fn dictionary(&mut self, node: &'t Node) -> Option<Value> {
        let mut entries = Vec::new();
        // Tasks with their weights, which Locust also takes as a list of pairs.
        if self.is_loading() && self.statement.is_some_and(is_task_list) {
            let pair = |(task, weight)| {
                let pair = vec![self.evaluate(task)?, self.evaluate(weight)?];
                Some(self.new_list(pair))
            };
            let pairs = items(&node["keys"]).iter().zip(items(&node["values"])).map(pair).collect::<Option<_>>()?;
            return Some(self.new_list(pairs));
        }
        for (key, value) in items(&node["keys"]).iter().zip(items(&node["values"])) {
            self.spend(entries.len())?;
            if key.is_null() {
                let more = self.evaluate(value)?;
                self.entries(&more)?.into_iter().for_each(|(key, value)| insert(&mut entries, key, value));
            } else {
                insert(&mut entries, self.evaluate(key)?.as_str()?.to_owned(), self.evaluate(value)?);
            }
        }
        Some(self.new_dict(entries))
    }

    /// The entries of a dictionary whose keys are known.
    pub(crate) fn entries(&mut self, dictionary: &Value) -> Option<Vec<(String, Value)>> {
        let keys = match (dictionary, dictionary.kind()) {
            (Value::Dict(_, entries), _) => return Some(entries.clone()),
            (_, Kind::Dict(keys)) => keys,
            _ => return None,
        };
        let dictionary = match dictionary {
            Value::Computed(computed) if !computed.code.contains('(') => dictionary.clone(),
            _ => self.freeze("fields", dictionary.clone())?,
        };
        let entry = |(key, is_certain): (String, bool)| {
            if is_certain {
                return Some((key.clone(), self.item(dictionary.clone(), Value::text(key))?));
            }
            self.note(format!("`{key}` is sent empty while it is not set, where Locust leaves it out"));
            Some((key.clone(), self.item_or(dictionary.clone(), Value::text(key), Value::text(""))?))
        };
        keys.into_iter().map(entry).collect()
    }

    fn subscript(&mut self, node: &'t Node) -> Option<Value> {
        let (container, key) = (self.evaluate(&node["value"])?, index(node));
        if kind(key) != "Slice" {
            let key = self.evaluate(key)?;
            return self.item(container, key);
        }
        let mut bound = |name: &str| if key[name].is_null() { Some(Value::None) } else { self.evaluate(&key[name]) };
        let (from, to) = (bound("lower")?, bound("upper").filter(|_| key["step"].is_null())?);
        self.slice(&container, &from, &to)
    }

    pub(crate) fn slice(&mut self, container: &Value, from: &Value, to: &Value) -> Option<Value> {
        let range = |length: usize| {
            let offset = |bound: &Value, default| match *bound {
                Value::None => Some(default),
                Value::Int(at) if at < 0 => Some(length.saturating_sub(at.unsigned_abs() as usize)),
                Value::Int(at) => Some(length.min(at as usize)),
                _ => None,
            };
            Some(offset(from, 0)?..offset(to, length)?.max(offset(from, 0)?))
        };
        if let Value::List(_, values) = container
            && let Some(range) = range(values.len())
        {
            return Some(self.new_list(values[range].to_vec()));
        }
        if let Some(text) = container.as_str()
            && let Some(range) = range(text.chars().count())
        {
            return Some(Value::text(text.chars().take(range.end).skip(range.start).collect::<String>()));
        }
        let mut bound = |bound: &Value| if *bound == Value::None { Some(String::new()) } else { self.code(bound) };
        let (from, to) = (bound(from)?, bound(to)?);
        let code = format!("{}[{from}:{to}]", self.code(container)?);
        Some(Value::computed(
            if container.kind() == Kind::List { format!("({code} | list)") } else { code },
            container.kind(),
        ))
    }

    /// `container[key]`
    pub(crate) fn item(&mut self, container: Value, key: Value) -> Option<Value> {
        if let Some(found) = response::item(&container, &key, false) {
            return Some(found);
        }
        match (&container, &key) {
            (Value::List(_, values), Value::Int(at)) => {
                values.get(usize::try_from(if *at < 0 { at + values.len() as i64 } else { *at }).ok()?).cloned()
            }
            (Value::Dict(_, entries), _) if key.is_constant() => {
                entries.iter().find(|(known, _)| Some(&**known) == key.as_str()).map(|(_, value)| value.clone())
            }
            (Value::Imported(name), _) if name == "os.environ" => self.environment_variable(&key, None),
            _ => {
                let kind = container.children().into_iter().map(Value::kind).reduce(Kind::union).unwrap_or(Kind::Any);
                Some(Value::computed(format!("{}[{}]", self.code(&container)?, self.code(&key)?), kind))
            }
        }
    }

    /// `container.get(key, default)`
    pub(crate) fn item_or(&mut self, container: Value, key: Value, default: Value) -> Option<Value> {
        if matches!(container, Value::Dict(..)) && key.is_constant() {
            return Some(self.item(container, key).unwrap_or(default));
        }
        match response::item(&container, &key, true) {
            Some(found) if default == Value::None => return Some(found),
            Some(Value::Response(_, Part::Json(..))) | None => {}
            Some(header) => return Some(Value::Or(Box::new(header), Box::new(default))),
        }
        let code = format!("({}[{}] | default({}))", self.code(&container)?, self.code(&key)?, self.code(&default)?);
        Some(Value::computed(code, Kind::Any.union(default.kind())))
    }

    /// `a if condition else b`
    fn choice(&mut self, node: &'t Node) -> Option<Value> {
        let test = self.evaluate(&node["test"])?.into_condition();
        if let Some(truth) = test.truth() {
            return self.evaluate(&node[if truth { "body" } else { "orelse" }]);
        }
        let (then, otherwise) = (self.evaluate_pure(&node["body"])?, self.evaluate_pure(&node["orelse"])?);
        let code = format!("({} if {} else {})", self.code(&then)?, self.code(&test)?, self.code(&otherwise)?);
        Some(Value::computed(code, then.kind().union(otherwise.kind())))
    }

    /// A comprehension over a list whose length is known.
    fn comprehension(&mut self, node: &'t Node) -> Option<Value> {
        let [generator] = items(&node["generators"]) else { return None };
        let source = self.evaluate(&generator["iter"])?;
        let Value::List(_, sources) = self.freeze("item", source)? else { return None };
        let key = self.key_of_name(generator["target"]["id"].as_str()?);
        let outer = self.bindings.remove(&key);
        let translate = |source| {
            self.bindings.insert(key.clone(), std::rc::Rc::new(source));
            let tests = self.evaluate_all(&generator["ifs"])?.iter().map(Value::truth).collect::<Option<Vec<_>>>()?;
            if tests.contains(&false) { Some(None) } else { self.evaluate(&node["elt"]).map(Some) }
        };
        let values: Option<Vec<_>> = sources.into_iter().map(translate).collect();
        self.bindings.remove(&key);
        self.bindings.extend(outer.map(|outer| (key, outer)));
        Some(self.new_list(values?.into_iter().flatten().collect()))
    }
}

fn is_task_list(statement: &Node) -> bool {
    statement["targets"][0]["id"] == "tasks" || statement["target"]["id"] == "tasks"
}

fn constant(value: &Node) -> Option<Value> {
    match value {
        Node::Null => Some(Value::None),
        Node::Bool(truth) => Some(Value::Bool(*truth)),
        Node::String(text) => Some(Value::text(text)),
        // A whole number beyond 64 bits has been rounded by now.
        Node::Number(number) => {
            number.as_i64().map(Value::Int).or(number.as_f64().filter(|number| number.abs() < 9e18).map(Value::Float))
        }
        _ => value["utf8"].as_str().map(Value::text),
    }
}

/// The value of a constant of the standard library, or else the value itself.
fn library_constant(value: Value) -> Value {
    let Value::Imported(name) = &value else { return value };
    match &**name {
        "string.ascii_lowercase" => Value::text(LOWERCASE),
        "string.ascii_uppercase" => Value::text(LOWERCASE.to_uppercase()),
        "string.ascii_letters" => Value::text(LOWERCASE.to_owned() + &LOWERCASE.to_uppercase()),
        "string.digits" => Value::text("0123456789"),
        "http.HTTPStatus.OK" => Value::Int(200),
        "http.HTTPStatus.CREATED" => Value::Int(201),
        "__name__" => Value::text("locustfile"),
        _ => value,
    }
}
