//! `--locust-client` and `--allow-host` with a locustfile.

use super::locustfiles::{run, with_locustfile};
use crate::support::target::Target;

const LOCUSTFILE: &str = "from locust import HttpUser, task

print('loaded')

class Visitor(HttpUser):
    @task
    def home(self):
        self.client.get('/')
        self.environment.runner.quit()
";

#[test]
fn a_host_that_is_not_allowed_is_refused_before_the_start() {
    let target = Target::start(&[]);
    let ended = run(&with_locustfile(LOCUSTFILE), &["-H", target.url(), "--allow-host", "127.0.0.1:1"]);
    let server = target.url().trim_start_matches("http://");
    let message = format!("host not allowed: {server}; --allow-host names 127.0.0.1:1");
    assert!(ended.stderr.contains(&message), "{}", ended.stderr);
    assert_eq!((ended.code, target.received()), (Some(2), 0));
}

#[test]
fn a_run_with_allowed_hosts_warns_that_other_python_code_is_not_covered() {
    let target = Target::start(&[]);
    let options = ["-H", target.url(), "--allow-host", "127.0.0.1", "--locust-client", "stock"];
    let ended = run(&with_locustfile(LOCUSTFILE), &options);
    assert_eq!((ended.code, target.received()), (Some(0), 1), "{}", ended.stderr);
    assert_eq!(ended.stdout, "loaded\n", "the file is loaded once");
    let warning = "--allow-host covers only self.client";
    assert!(ended.stderr.lines().any(|line| line.contains("WARN") && line.contains(warning)), "{}", ended.stderr);
    assert!(ended.summary["validity"]["reasons"].to_string().contains(warning), "{}", ended.summary["validity"]);
}
