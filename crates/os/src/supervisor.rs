//! Whether something starts this process again when it ends, such as systemd or Kubernetes.

use std::process;

/// What is configured, or else what the process finds out from its variables.
pub fn is_there(configured: Option<bool>) -> bool {
    configured.unwrap_or_else(|| is_known_from(|name| std::env::var(name).ok(), process::id()))
}

/// Whatever a service of systemd starts inherits its variables. Only the process that systemd itself has started is meant by
/// `SYSTEMD_EXEC_PID`, which there is from version 248 on.
fn is_known_from(variable: impl Fn(&str) -> Option<String>, own_id: u32) -> bool {
    let is_service = variable("INVOCATION_ID").is_some() && variable("SYSTEMD_EXEC_PID") == Some(own_id.to_string());
    is_service || variable("KUBERNETES_SERVICE_HOST").is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_known(variables: &[(&str, &str)]) -> bool {
        let value =
            |name: &str| variables.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned());
        is_known_from(value, 47)
    }

    #[test]
    fn only_the_process_that_systemd_started_itself_is_started_again() {
        assert!(is_known(&[("INVOCATION_ID", "a1"), ("SYSTEMD_EXEC_PID", "47")]));
        assert!(!is_known(&[("INVOCATION_ID", "a1"), ("SYSTEMD_EXEC_PID", "46")]), "a child of a service");
        assert!(!is_known(&[("INVOCATION_ID", "a1")]));
        assert!(!is_known(&[]));
    }

    #[test]
    fn pods_are_started_again() {
        assert!(is_known(&[("KUBERNETES_SERVICE_HOST", "10.0.0.1")]));
    }

    #[test]
    fn what_is_configured_counts() {
        assert!(is_there(Some(true)) && !is_there(Some(false)));
    }
}
