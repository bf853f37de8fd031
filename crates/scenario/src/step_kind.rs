//! Kinds of steps that this crate does not know. The engine registers them with the loader, as it does template functions.

use std::any::Any;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

pub use akrida_document::cursor::{Cursor, Object};
use akrida_template::Template;

use crate::decode::keys::Keys;
pub use crate::decode::registered::StepReader;
use crate::model::Request;

/// Decodes a step whose keys are checked already. `None` once a problem is reported.
pub type DecodeStep = for<'n> fn(&mut StepReader<'_, 'n>, &Object<'n>) -> Option<RegisteredStep>;

/// A kind of step, as the loader sees it.
#[derive(Debug)]
pub struct StepRegistration {
    pub(crate) keys: Keys,
    pub(crate) decode: DecodeStep,
    schema: &'static str,
}

impl StepRegistration {
    /// The first of the keys selects the kind. `schema` is the JSON Schema of the step; it may refer to the definitions
    /// of [`crate::schema::SCHEMA`].
    #[must_use]
    pub const fn new(keys: &'static [&'static str], schema: &'static str, decode: DecodeStep) -> Self {
        let keys = Keys {
            #[cfg(test)]
            name: "registered_step",
            keys,
        };
        Self { keys, decode, schema }
    }

    /// The keys of such a step.
    #[must_use]
    pub fn keys(&self) -> &'static [&'static str] {
        self.keys.keys
    }

    /// Its JSON Schema.
    #[must_use]
    pub fn schema(&self) -> &'static str {
        self.schema
    }
}

/// The request with which a step begins, and the headers that its protocol keeps for itself.
pub type Opening = (Request, &'static [&'static str]);

/// A decoded step of a registered kind.
#[derive(Clone, Debug)]
pub struct RegisteredStep {
    /// The methods and names of the samples that it records, which thresholds may name.
    pub sample_names: Vec<(Arc<str>, Template)>,
    /// The variables that it sets.
    pub variables: Vec<Arc<str>>,
    /// Present if its protocol is on top of HTTP.
    pub opening: Option<Opening>,
    /// What the engine compiles.
    pub definition: Arc<dyn Any + Send + Sync>,
}

/// What several steps share, such as a cache: one value of each type.
#[derive(Debug, Default)]
pub struct SharedByType(RefCell<Vec<Rc<dyn Any>>>);

impl SharedByType {
    /// The value of a type; its default at first.
    pub fn get<T: Any + Default>(&self) -> Rc<T> {
        let known = self.0.borrow().iter().find_map(|value| Rc::clone(value).downcast().ok());
        known.unwrap_or_else(|| {
            let value = Rc::new(T::default());
            self.0.borrow_mut().push(value.clone());
            value
        })
    }
}
