//! When the certificates that a master has loaded expire. Open connections outlast them, so nothing else shows it.

use akrida_config::credentials::TlsFiles;
use akrida_tls::expiry::expiry_unix_s;
use akrida_web::Https;

use crate::monitoring::links_expire_unix_s;

const DAY_S: i64 = 86_400;
const WARNING_DAYS: i64 = 14;

pub(crate) struct Certificates {
    links_unix_s: Option<i64>,
    authority_unix_s: Option<i64>,
    pub(crate) https: Option<Https>,
}

impl Certificates {
    pub(crate) fn read(tls: Option<&TlsFiles>) -> Self {
        Self {
            links_unix_s: links_expire_unix_s(tls),
            authority_unix_s: tls.and_then(|tls| expiry_unix_s(&tls.ca).ok()),
            https: None,
        }
    }

    fn expiries(&self) -> impl Iterator<Item = (&'static str, i64)> {
        let web = self.https.as_ref().and_then(Https::expires_unix_s);
        let all = [
            ("cluster certificate", self.links_unix_s),
            ("CA certificate", self.authority_unix_s),
            ("web certificate", web),
        ];
        all.into_iter().filter_map(|(what, expiry)| Some((what, expiry?)))
    }

    pub(crate) fn first_expiry_unix_s(&self) -> Option<i64> {
        self.expiries().map(|(_, expiry)| expiry).min()
    }

    pub(crate) fn warnings(&self, master: &str, now_unix_s: i64) -> Vec<String> {
        let warning = |(what, expiry): (&str, i64)| match (expiry - now_unix_s).div_euclid(DAY_S) {
            ..0 => Some(format!("the {what} of {master} has expired, so new connections fail; replace it")),
            days @ 0..WARNING_DAYS => Some(format!("the {what} of {master} expires within {} d; replace it", days + 1)),
            _ => None,
        };
        self.expiries().filter_map(warning).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_is_reported_from_two_weeks_before_its_expiry() {
        let loaded = Certificates { links_unix_s: Some(20 * DAY_S), authority_unix_s: Some(900 * DAY_S), https: None };
        assert!(loaded.warnings("m", 6 * DAY_S).is_empty());
        assert_eq!(
            loaded.warnings("m", 6 * DAY_S + 1),
            ["the cluster certificate of m expires within 14 d; replace it"]
        );
        assert!(loaded.warnings("m", 20 * DAY_S + 1)[0].contains("has expired"));
    }
}
