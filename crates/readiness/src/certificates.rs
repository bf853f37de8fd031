//! When the expiry of a certificate is a problem. Open connections outlast it, so nothing else shows it.

use akrida_wire::readiness::Problem;

const HOUR_S: i64 = 3_600;
const DAY_S: i64 = 24 * HOUR_S;
const WARNING_S: i64 = 14 * DAY_S;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Expiry {
    pub expires_unix_s: i64,
    /// Present if its node renews it, which it does after a third of this time.
    pub renewed_lifetime_s: Option<i64>,
}

impl Expiry {
    /// `what` names the certificate, and `node` its holder.
    #[must_use]
    pub fn check(self, what: &str, node: &str, now_unix_s: i64) -> Option<Problem> {
        let left_s = self.expires_unix_s - now_unix_s;
        let (warning_s, blocking_s, remedy) = match self.renewed_lifetime_s {
            None => (WARNING_S, HOUR_S, "replace it"),
            Some(lifetime_s) => (lifetime_s / 3, HOUR_S.min(lifetime_s / 6), "its log says why it is not renewed"),
        };
        let subject = format!("the {what} of {node}");
        if left_s < 0 {
            let cause = format!("{subject} has expired, so new connections fail");
            Some(Problem::blocking("certificate_expired", cause, remedy))
        } else if left_s < blocking_s {
            Some(Problem::blocking("certificate_expired", format!("{subject} expires within an hour"), remedy))
        } else {
            let cause = format!("{subject} expires within {} d", left_s / DAY_S + 1);
            (left_s < warning_s).then(|| Problem::warning("certificate_expires", cause, remedy))
        }
    }
}
