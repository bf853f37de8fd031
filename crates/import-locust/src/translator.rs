//! The state of a translation: what names stand for, and the steps and notes so far.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use akrida_document::problem::Position;
use serde_json::Value as Json;

use crate::binding::{Key, Slot};
use crate::definition::{ClassDefinition, FunctionDefinition};
use crate::response::{Exchange, Extraction};
use crate::tree::{Node, position};
use crate::value::{Identity, Value};
use crate::verdict::Verdict;
use akrida_draft::draft::{Action, Step, unique_identifier};

/// The work that one file may take, in bytes of values that are computed.
const FUEL: usize = 200_000_000;

/// The size of one value.
pub(crate) const VALUE_BYTES_MAX: usize = 4 * 1024 * 1024;

const VALUE_DEPTH_MAX: usize = 24;

/// The number of the object that is the user.
pub(crate) const USER: usize = 0;

/// What names stand for.
pub(crate) type Bindings = BTreeMap<Key, Rc<Value>>;

/// Runs a locustfile symbolically. A method that returns `None` has met something that a scenario cannot express.
#[derive(Default)]
pub(crate) struct Translator<'t> {
    pub(crate) classes: Vec<ClassDefinition<'t>>,
    pub(crate) functions: Vec<FunctionDefinition<'t>>,
    pub(crate) bindings: Bindings,
    /// The functions and class bodies that are running, innermost last.
    pub(crate) frames: Vec<Frame>,
    /// The user and its task sets: the class and the parent of each. Empty while the module runs.
    pub(crate) objects: Vec<(usize, usize)>,
    /// The objects whose `on_start` is running.
    pub(crate) starting: Vec<usize>,
    /// The attributes and globals that tasks change.
    pub(crate) slots: BTreeMap<Key, Slot>,
    /// The conditions under which the current statement runs.
    pub(crate) conditions: Vec<Value>,
    /// The steps of the current block.
    pub(crate) steps: Vec<Step>,
    pub(crate) exchanges: Vec<Exchange>,
    pub(crate) extractions: Vec<Extraction>,
    pub(crate) verdicts: Vec<Verdict>,
    pub(crate) names: VariableNames,
    /// The `variables` of the scenario.
    pub(crate) constants: Vec<(String, Json)>,
    pub(crate) notes: Vec<(Position, String)>,
    /// How many notes are comments of a part of the scenario.
    pub(crate) placed_notes: usize,
    /// The current statement.
    pub(crate) statement: Option<&'t Node>,
    /// The first name in it that could not be translated.
    pub(crate) cause: Option<String>,
    /// The expressions and blocks that are being translated within each other.
    pub(crate) depth: usize,
    pub(crate) identities: Identity,
    /// Lists and dictionaries up to this one were made by the module, so all users share them.
    pub(crate) shared_identities: Identity,
    spent_fuel: usize,
}

/// A running function or class body.
#[derive(Default)]
pub(crate) struct Frame {
    /// The names that it declares `global`.
    pub(crate) globals: BTreeSet<String>,
    /// What `super()` gives in it.
    pub(crate) parent: Option<Value>,
    /// The class whose body it is.
    pub(crate) defines: Option<usize>,
}

/// The names of variables of the scenario that are taken.
#[derive(Clone, Default)]
pub(crate) struct VariableNames {
    used: BTreeSet<String>,
    /// Those whose values outlive a task.
    lasting: BTreeSet<String>,
    /// Those of the current task.
    pub(crate) local: BTreeSet<String>,
    /// Those that hold a copy of a list or dictionary that Python would not have copied.
    pub(crate) copies: BTreeSet<String>,
}

impl VariableNames {
    /// Takes a name that no other variable has or had.
    pub(crate) fn take_lasting(&mut self, hint: &str) -> String {
        let name = unique_identifier(hint, |name| self.used.contains(name) || is_builtin(name));
        self.reserve(&name);
        name
    }

    pub(crate) fn reserve(&mut self, name: &str) {
        self.used.insert(name.to_owned());
        self.lasting.insert(name.to_owned());
    }

    fn take_local(&mut self, hint: &str) -> String {
        let name = unique_identifier(hint, |name| {
            self.lasting.contains(name) || self.local.contains(name) || is_builtin(name)
        });
        self.used.insert(name.clone());
        self.local.insert(name.clone());
        self.copies.remove(&name);
        name
    }
}

/// Whether a variable of this name would hide a function that translated expressions call.
fn is_builtin(name: &str) -> bool {
    ["range", "dict"].contains(&name)
}

/// A state to return to after a trial.
pub(crate) struct Checkpoint {
    bindings: Bindings,
    names: VariableNames,
    lengths: [usize; 7],
}

impl Translator<'_> {
    /// Whether the top level of the file is running, and no user yet.
    pub(crate) fn is_loading(&self) -> bool {
        self.objects.is_empty()
    }

    pub(crate) fn is_exhausted(&self) -> bool {
        self.spent_fuel > FUEL
    }

    /// Accounts for work; `None` once there has been too much.
    pub(crate) fn spend(&mut self, fuel: usize) -> Option<()> {
        self.spent_fuel = self.spent_fuel.saturating_add(fuel);
        (!self.is_exhausted()).then_some(())
    }

    /// Accounts for so many copies of a value; `None` if they are too large.
    pub(crate) fn charge(&mut self, value: &Value, copies: usize) -> Option<()> {
        let bytes = value.size(VALUE_DEPTH_MAX)?.checked_mul(copies).filter(|bytes| *bytes <= VALUE_BYTES_MAX)?;
        self.spend(bytes)
    }

    /// Adds a note about the current statement.
    pub(crate) fn note(&mut self, message: impl Into<String>) {
        self.notes.push((self.position(), message.into()));
    }

    pub(crate) fn note_at(&mut self, node: &Node, message: impl Into<String>) {
        self.notes.push((position(node), message.into()));
    }

    pub(crate) fn position(&self) -> Position {
        self.statement.map_or(Position::START, position)
    }

    /// The notes that no part of the scenario has yet.
    pub(crate) fn take_comments(&mut self) -> Vec<String> {
        let mut comments: Vec<_> = self.notes[self.placed_notes..].iter().map(comment).collect();
        comments.dedup();
        self.placed_notes = self.notes.len();
        comments
    }

    pub(crate) fn emit(&mut self, action: Action) {
        let comments = self.take_comments();
        self.steps.push(Step { comments, action });
    }

    /// Translates something into a block of its own.
    pub(crate) fn capture<T>(&mut self, translate: impl FnOnce(&mut Self) -> T) -> (Vec<Step>, T) {
        let outer = std::mem::take(&mut self.steps);
        let result = translate(self);
        (std::mem::replace(&mut self.steps, outer), result)
    }

    /// Takes a name for a variable. What `on_start` sets, tasks may read.
    pub(crate) fn new_variable(&mut self, hint: &str) -> String {
        if self.starting.is_empty() { self.names.take_local(hint) } else { self.names.take_lasting(hint) }
    }

    /// Adds an entry to `variables`, unless one has this value.
    pub(crate) fn add_constant(&mut self, hint: &str, value: Json) -> String {
        if let Some((name, _)) = self.constants.iter().find(|(_, known)| *known == value && value != "") {
            return name.clone();
        }
        let name = self.names.take_lasting(hint);
        self.constants.push((name.clone(), value));
        name
    }

    pub(crate) fn new_list(&mut self, items: Vec<Value>) -> Value {
        self.identities += 1;
        Value::List(self.identities, items)
    }

    pub(crate) fn new_dict(&mut self, entries: Vec<(String, Value)>) -> Value {
        self.identities += 1;
        Value::Dict(self.identities, entries)
    }

    pub(crate) fn checkpoint(&self) -> Checkpoint {
        let lengths = [
            self.steps.len(),
            self.exchanges.len(),
            self.extractions.len(),
            self.verdicts.len(),
            self.constants.len(),
            self.notes.len(),
            self.placed_notes,
        ];
        Checkpoint { bindings: self.bindings.clone(), names: self.names.clone(), lengths }
    }

    /// Undoes everything since a checkpoint of the same block, except what was learnt about slots.
    pub(crate) fn roll_back(&mut self, checkpoint: &Checkpoint) {
        let [steps, exchanges, extractions, verdicts, constants, notes, placed_notes] = checkpoint.lengths;
        self.steps.truncate(steps);
        self.exchanges.truncate(exchanges);
        self.extractions.truncate(extractions);
        self.verdicts.truncate(verdicts);
        self.constants.truncate(constants);
        self.notes.truncate(notes);
        self.placed_notes = placed_notes;
        self.bindings.clone_from(&checkpoint.bindings);
        self.names.clone_from(&checkpoint.names);
    }
}

/// A note as a comment of the scenario.
pub(crate) fn comment((at, message): &(Position, String)) -> String {
    format!("line {}: {}", at.line, message.replace(char::is_control, " "))
}
