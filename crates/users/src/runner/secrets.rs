//! The secrets that a user knows. They are collected only when something is shown.

use std::rc::Rc;
use std::sync::Arc;

use akrida_http::observe::Event;
use akrida_samples::exchange::Exchange;
use akrida_samples::sampler::HeldSecrets;

use super::Runner;

impl Runner {
    pub(crate) fn hold_secrets(&self) -> HeldSecrets {
        let (scenario, variables) = (Arc::clone(&self.context.scenario), self.session.share_variables());
        let deferred = self.session.deferred.clone();
        Box::new(move || {
            let mut found = Vec::new();
            for (name, value) in variables.own().iter().chain(&variables.replaced).chain(deferred.iter().flatten()) {
                scenario.secrets.collect(name, value, &mut found);
            }
            found
        })
    }

    /// Masks a failure, an exception or a log message of this user.
    pub(crate) fn mask(&self, text: &str, exchange: Option<&dyn Exchange>) -> Rc<str> {
        self.context.failure_texts.borrow_mut().mask(&self.context.mask(text), || self.list_secrets(), exchange)
    }

    /// Sends the observer the values to mask.
    #[inline]
    pub(crate) fn show_secrets(&self) {
        if let Some(observer) = &self.context.observer {
            observer.see(&Event::Secrets(&self.list_secrets()));
        }
    }

    #[cold]
    fn list_secrets(&self) -> Vec<String> {
        self.hold_secrets()().into_iter().chain(self.context.scenario.secrets.values.iter().cloned()).collect()
    }
}
