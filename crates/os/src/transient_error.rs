//! The error of a start that may succeed later, such as a port that is taken.

use std::fmt;

/// What could not be done because of an error that may pass: a port is taken, an address is not up yet. It is the context
/// of that error. Supervisors start the process again after exit code 1, and leave it alone after 2.
#[derive(Debug)]
pub struct TransientError(String);

impl TransientError {
    /// `what` could not be done.
    pub fn new(what: impl Into<String>) -> Self {
        Self(what.into())
    }
}

impl fmt::Display for TransientError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for TransientError {}

#[cfg(test)]
mod tests {
    use std::io;

    use anyhow::Context;

    use super::*;

    #[test]
    fn it_is_found_below_what_was_added_later() {
        let failed = || Err::<(), _>(io::Error::from(io::ErrorKind::AddrInUse));
        let not_now = failed().context(TransientError::new("no port")).context("no server").expect_err("failed");
        assert!(not_now.is::<TransientError>());
        assert_eq!(format!("{not_now:#}"), format!("no server: no port: {}", io::ErrorKind::AddrInUse));
        assert!(!failed().context("no port").expect_err("failed").is::<TransientError>());
    }
}
