//! A slot in a run for a value that is derived from it.

use std::any::Any;
use std::sync::{Arc, OnceLock};

/// Caches one value for a crate above this one. It is neither stored nor compared.
#[derive(Clone, Debug, Default)]
pub struct DerivedSlot(OnceLock<Arc<dyn Any + Send + Sync>>);

impl DerivedSlot {
    /// The cached value, which the first call derives. A value of another type than the first is derived every time.
    pub fn get_or_derive<T: Any + Send + Sync>(&self, derive: impl Fn() -> T) -> Arc<T> {
        let cached = Arc::clone(self.0.get_or_init(|| Arc::new(derive())));
        cached.downcast().unwrap_or_else(|_| Arc::new(derive()))
    }
}

impl PartialEq for DerivedSlot {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for DerivedSlot {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_derived_once() {
        let slot = DerivedSlot::default();
        assert_eq!([1, 2].map(|value| *slot.get_or_derive(|| value)), [1, 1]);
    }
}
