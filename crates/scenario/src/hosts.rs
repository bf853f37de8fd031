//! The base URLs that the requests of a scenario go to.

use crate::model::{Scenario, UserClass};

/// The base URL of one of the classes.
#[must_use]
pub fn base_url<'a>(scenario: &'a Scenario, class: &'a UserClass) -> Option<&'a str> {
    class.host.as_deref().or(scenario.host.as_deref())
}

/// The base URLs of the classes.
pub fn base_urls(scenario: &Scenario) -> impl Iterator<Item = &str> {
    scenario.classes.iter().filter_map(|class| base_url(scenario, class))
}
