//! Changes of a user class that override the scenario when a run is started.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::limits::WEIGHT_MAX;
use akrida_text::url_credentials::without_login;

/// Another weight, number or host of a class, fewer tasks, or other attributes; what is `None` stays.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClassChange {
    /// The name of the class.
    pub class: String,
    /// Its share among the weighted classes, in thousandths.
    pub weight_milli: Option<u32>,
    /// Exactly this many users; 0 for none.
    pub fixed_count: Option<u64>,
    /// The base URL of its target.
    pub host: Option<String>,
    /// The only tasks of it that run, by their names.
    pub tasks: Option<Vec<String>>,
    /// Attributes that only the code of a locustfile knows.
    #[serde(default)]
    pub attributes: BTreeMap<String, Value>,
    /// Whether a page sent the host as it was shown, without its login.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub host_was_shown: bool,
}

impl ClassChange {
    /// Gives the class another weight, written as in a scenario.
    ///
    /// # Errors
    /// When it is none.
    pub fn weigh(&mut self, weight: f64) -> Result<(), String> {
        self.weight_milli = Some(weight_milli(weight)?);
        Ok(())
    }

    /// Merges a later change; fields that it does not set keep their values.
    pub fn add(&mut self, later: Self) {
        self.weight_milli = later.weight_milli.or(self.weight_milli);
        self.fixed_count = later.fixed_count.or(self.fixed_count);
        if let Some(host) = later.host {
            // What a page sends back as it was shown is no change.
            let shows = |own: &String| without_login(own).trim_end_matches('/') == host.trim_end_matches('/');
            if !(later.host_was_shown && self.host.as_ref().is_some_and(shows)) {
                (self.host, self.host_was_shown) = (Some(host), later.host_was_shown);
            }
        }
        self.tasks = later.tasks.or_else(|| self.tasks.take());
        self.attributes.extend(later.attributes);
    }
}

/// A share in thousandths.
///
/// # Errors
/// When it is out of bounds.
pub fn weight_milli(weight: f64) -> Result<u32, String> {
    let milli = (weight * 1_000.0).round();
    if !(0.0..=f64::from(WEIGHT_MAX)).contains(&weight) {
        return Err(format!("the weight {weight} is not a number from 0 to {WEIGHT_MAX}"));
    }
    if milli == 0.0 && weight > 0.0 {
        return Err("a weight is 0 or at least 0.001".to_owned());
    }
    Ok(milli as u32)
}
