//! Checks of certificates: whether they can be used, and for how long.

use std::path::Path;

use akrida_tls::expiry::expiry_unix_s;
use akrida_tls::node_certificate::{NodeCertificate, read_identity};

use super::Finding;

/// How long before its end a certificate should be replaced, in days.
const SOON_DAYS: i64 = 30;

const DAY_S: i64 = 86_400;

/// Whether the certificate of a file holds, and for how long.
#[must_use]
pub fn check(file: &Path, now_unix_s: i64) -> Finding {
    let shown = file.display();
    match expiry_unix_s(file) {
        Ok(expires_s) => judged(&shown.to_string(), expires_s - now_unix_s),
        Err(why) => {
            let advice = "specify a PEM file; `scripts/make-certs.sh` creates some";
            Finding::fail("certificate", format!("{shown} cannot be used: {why}"), advice)
        }
    }
}

/// Whether a node could start with these files, and the others would accept it. `host` is that of a master.
#[must_use]
pub fn check_chain([ca, certificate, key]: [&Path; 3], host: Option<&str>, now_unix_s: i64) -> Option<Finding> {
    match NodeCertificate::read(ca, certificate, key) {
        Err(error) => {
            Some(Finding::fail("certificate", error.to_string(), "correct the files, or the node cannot start"))
        }
        // The others may trust another CA than this node does.
        Ok(read) => read.verify(host, now_unix_s).err().map(|why| {
            let (found, host) =
                (format!("other nodes would refuse {}: {why}", certificate.display()), host.unwrap_or("this node"));
            Finding::warn("certificate", found, format!("use a valid one for {host}, signed by {}", ca.display()))
        }),
    }
}

/// Whether a master could start with this certificate of its web port.
#[must_use]
pub fn check_key(certificate: &Path, key: &Path) -> Option<Finding> {
    let error = read_identity(certificate, key).err()?;
    Some(Finding::fail("certificate", error.to_string(), "correct the files, or the master cannot start"))
}

fn judged(file: &str, left_s: i64) -> Finding {
    let days = left_s.div_euclid(DAY_S);
    if left_s < 0 {
        let advice = "replace it; nodes reload changed files";
        Finding::fail("certificate", format!("{file} expired {} days ago", -days), advice)
    } else if days < SOON_DAYS {
        let advice = "replace it before then; nodes reload changed files";
        Finding::warn("certificate", format!("{file} expires in {days} days"), advice)
    } else {
        Finding::ok("certificate", format!("{file} is valid for {days} more days"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Verdict;

    #[test]
    fn a_certificate_that_ends_soon_is_warned_of() {
        let verdict = |days: i64| judged("c.pem", days * DAY_S).verdict;
        assert_eq!([verdict(400), verdict(29), verdict(-1)], [Verdict::Ok, Verdict::Warn, Verdict::Fail]);
    }

    #[test]
    fn a_file_without_a_certificate_is_none() {
        let directory = tempfile::tempdir().expect("a folder");
        let file = directory.path().join("c.pem");
        assert_eq!(check(&file, 0).verdict, Verdict::Fail);
        std::fs::write(&file, "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n").expect("a file");
        assert_eq!(check(&file, 0).verdict, Verdict::Fail);
    }
}
