//! `--locust-client` and `--allow-host` with a locustfile.

use super::locustfiles::{run, with_locustfile};
use super::locustfiles_on_cluster::{cluster_for, start_run_of, summary};
use crate::support::target::Target;

const LOCUSTFILE: &str = "import time
from locust import HttpUser, task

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

mod extended {
    use super::*;

    #[test]
    fn the_client_that_akrida_run_chooses_is_that_of_all_workers() {
        let target = Target::start(&[]);
        let akrida = with_locustfile(&LOCUSTFILE.replace("self.environment.runner.quit()", "time.sleep(0.1)"));
        let file = akrida.directory().join("locustfile.py").display().to_string();
        let cluster = cluster_for(&file);
        for (client, is_native) in [("stock", false), ("native", true)] {
            let load = ["-H", target.url(), "-u", "4", "-r", "100", "-t", "2s", "--locust-client", client];
            let totals = &summary(start_run_of(&cluster, &file, &load), &cluster)["totals"];
            let requests = totals["requests"].as_u64().unwrap();
            assert!(requests > 0, "{totals}");
            assert_eq!(totals["first_byte_us"]["count"], if is_native { requests } else { 0 }, "{client}");
        }
    }

    #[test]
    fn a_run_with_allowed_hosts_warns_that_other_python_code_is_not_covered() {
        let target = Target::start(&[]);
        let options = ["-H", target.url(), "--allow-host", "127.0.0.1", "--locust-client", "stock"];
        let ended = run(&with_locustfile(LOCUSTFILE), &options);
        assert_eq!((ended.code, target.received()), (Some(0), 1), "{}", ended.stderr);
        assert_eq!(ended.stdout, "loaded\n", "the file is loaded once");
        assert_eq!(ended.summary["totals"]["first_byte_us"]["count"], 0, "only the native client measures phases");
        let warning = "--allow-host covers only self.client";
        assert!(ended.stderr.contains("[hosts_partly_restricted]"), "{}", ended.stderr);
        assert!(ended.summary["validity"]["reasons"].to_string().contains(warning), "{}", ended.summary["validity"]);
    }
}
