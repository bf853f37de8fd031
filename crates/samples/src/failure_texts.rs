//! Masks the texts of failures before they are counted, while their user and exchange are at hand.

use std::collections::HashMap;
use std::rc::Rc;

use akrida_text::secrets::Secrets;

use crate::exchange::Exchange;
use crate::limits::{KINDS_MAX, UNMASKED_BYTES_MAX};
use crate::mask::find_credentials;

/// Remembers results, so that a failure that repeats costs one lookup.
#[derive(Default)]
pub struct FailureTexts(HashMap<String, Rc<str>>);

impl FailureTexts {
    /// The text without the secrets of its user and the credentials of its exchange.
    pub fn mask(
        &mut self,
        text: &str,
        of_user: impl FnOnce() -> Vec<String>,
        exchange: Option<&dyn Exchange>,
    ) -> Rc<str> {
        if let Some(masked) = self.0.get(text) {
            return Rc::clone(masked);
        }
        let mut values = of_user();
        if let Some(exchange) = exchange {
            values.extend(find_credentials(&exchange.hold(UNMASKED_BYTES_MAX)()));
        }
        let masked: Rc<str> = Secrets::from_values(&values).mask(text).into();
        if self.0.len() >= KINDS_MAX {
            self.0.clear();
        }
        if text.len() <= UNMASKED_BYTES_MAX {
            self.0.insert(text.to_owned(), Rc::clone(&masked));
        }
        masked
    }
}

impl std::fmt::Debug for FailureTexts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("FailureTexts")
    }
}
