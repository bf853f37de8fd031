//! A user name and password in the host: the target gets them, and whoever reads a report does not.

use std::fs;

use crate::support::akrida::Akrida;
use crate::support::target::Target;

#[test]
fn the_login_of_a_host_is_sent_and_not_reported() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario("users: { Visitor: { tasks: { account: /account } } }");
    let host = target.url().replace("http://", "http://ann:secret@");
    let ended = akrida.run(&["-H", &host, "-t", "1s", "--html", "report.html"]);
    assert_eq!(ended.code, Some(0), "the account is for those who sign in: {}", ended.stderr);
    assert!(ended.total("requests") > 0, "{}", ended.stderr);
    assert_eq!(ended.summary["run"]["host"], target.url());
    let report = fs::read_to_string(akrida.directory().join("report.html")).expect("a report");
    for text in [report, ended.summary.to_string(), ended.stdout, ended.stderr] {
        assert!(!text.contains("secret"), "{text}");
    }
}
