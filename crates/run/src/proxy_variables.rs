//! Finds the environment's proxy, which curl uses and scenarios do not.

use akrida_scenario::hosts::base_url;
use akrida_scenario::model::Scenario;
use url::Url;

/// The notice for the first class that reaches its host directly, although the variables name a proxy for it.
pub(crate) fn describe(scenario: &Scenario, read: impl Fn(&str) -> Option<String>) -> Option<String> {
    let direct = scenario.classes.iter().filter(|class| class.connection.proxy.is_none());
    let hosts = direct.filter_map(|class| base_url(scenario, class));
    let name = hosts.filter_map(|host| Url::parse(host).ok()).find_map(|url| find_variable(&url, &read))?;
    Some(format!(
        "{name} is ignored, and users connect directly; to use it, set `connection: {{ proxy: \"${{{name}}}\" }}`"
    ))
}

/// The variable that names a proxy for a URL.
fn find_variable(url: &Url, read: impl Fn(&str) -> Option<String>) -> Option<String> {
    let find = |prefix: &str| {
        let names = [format!("{prefix}_proxy"), format!("{prefix}_proxy").to_uppercase()];
        names.into_iter().find_map(|name| read(&name).filter(|value| !value.is_empty()).map(|value| (name, value)))
    };
    let host = format!(".{}", url.host_str()?);
    let covers = |entry: &str| entry == "*" || host.ends_with(&format!(".{}", entry.trim_start_matches(['*', '.'])));
    let is_exempt = find("no").is_some_and(|(_, list)| list.to_lowercase().split(',').map(str::trim).any(covers));
    find(url.scheme()).or_else(|| find("all")).filter(|_| !is_exempt).map(|(name, _)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_applies_by_scheme_unless_the_host_is_exempt() {
        let variables = [("HTTPS_PROXY", "http://proxy:3128"), ("no_proxy", "10.0.0.1, .corp.test")];
        let read =
            |name: &str| variables.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned());
        for (url, applies) in [
            ("https://shop.test", true),
            ("https://notcorp.test", true),
            ("http://shop.test", false),
            ("https://a.corp.test", false),
            ("https://10.0.0.1:8443", false),
        ] {
            let found = find_variable(&Url::parse(url).unwrap(), read);
            assert_eq!(found.as_deref(), applies.then_some("HTTPS_PROXY"), "{url}");
        }
    }
}
