//! When host names are resolved.

use std::time::Duration;

use crate::limits::CONNECTION_AGE_MAX;
use akrida_text::duration::duration_of;
use akrida_text::excerpt::shown;

/// When users resolve the host name that they connect to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum DnsPolicy {
    /// Once in a run; a run then measures the target and not the name server.
    #[default]
    Once,
    /// Again when the last answer is older than this.
    Ttl(Duration),
    /// For each new connection.
    PerConnection,
}

impl DnsPolicy {
    /// Reads `once`, `connection` or a time such as `30s`.
    ///
    /// # Errors
    /// What is wrong with the text.
    pub fn parse(text: &str) -> Result<Self, String> {
        match text {
            "once" => return Ok(Self::Once),
            "connection" => return Ok(Self::PerConnection),
            _ => {}
        }
        match duration_of(text) {
            Ok(Duration::ZERO) => Err("the duration must be greater than 0; `connection` disables caching".to_owned()),
            Ok(kept) if kept > CONNECTION_AGE_MAX => Err(format!("{:?} is too long", shown(text))),
            Ok(kept) => Ok(Self::Ttl(kept)),
            Err(_) => Err(format!("found {:?}", shown(text))),
        }
    }
}
