//! Options that a locustfile adds: short ones, and those whose name Akrida has, too.

use std::ffi::OsString;
use std::fs;

use akrida::cli::{self, Environment};
use akrida_kind::Purpose;
use akrida_run::kinds;

use crate::system::locust::locustfiles::{run, with_locustfile};
use crate::system::locust::python_locust::environment;

const LOCUSTFILE: &str = r#"
from locust import User, events, task


@events.init_command_line_parser.add_listener
def add_options(parser):
    parser.add_argument("-m", "--model")
    parser.add_argument("-i", "--iterations", type=int)


class Caller(User):
    @task
    def call(self):
        options = self.environment.parsed_options
        name = f"{options.model} {options.iterations}"
        events.request.fire(request_type="CALL", name=name, response_time=1, response_length=0)
        self.environment.runner.quit()
"#;

#[test]
fn short_options_reach_the_file_and_a_mistyped_one_is_an_error() {
    let akrida = with_locustfile(LOCUSTFILE);
    let ended = run(&akrida, &["-msmall", "-i", "5", "Caller"]);
    assert_eq!(ended.summary["endpoints"][0]["name"], "small 5", "{}", ended.stderr);
    let ended = run(&with_locustfile(LOCUSTFILE), &["-n", "small"]);
    assert_eq!(ended.code, Some(2));
    assert_eq!(ended.stderr.matches("unrecognized arguments: -n").count(), 1, "{}", ended.stderr);
}

#[test]
fn a_file_claims_only_the_contested_options_that_it_adds_and_is_not_loaded_again() {
    let akrida = with_locustfile(LOCUSTFILE);
    let file = akrida.directory().join("locustfile.py");
    let arguments: [OsString; 5] =
        ["akrida".into(), "-f".into(), (&file).into(), "--python".into(), environment().into()];
    let mut invocation = cli::parse(arguments, &Environment::of_process()).unwrap();
    let options = invocation.options_mut().unwrap();
    let contested = ["--model=small", "--other a", "-i5", "--host b"];
    options.locust.contested = contested.map(|option| option.split(' ').map(str::to_owned).collect()).into();
    let test = kinds::for_file(&file).create_test();
    let claimed = test.claim_options(options, Purpose::Inspect).unwrap();
    assert_eq!(claimed, ["--model", "-i"]);

    fs::remove_file(file).unwrap();
    let own = test.features(options).unwrap().options;
    let values: serde_json::Map<_, _> =
        own.iter().map(|option| (option["name"].as_str().unwrap().to_owned(), option["value"].clone())).collect();
    assert_eq!((values["model"].as_str(), values["iterations"].as_u64()), (Some("small"), Some(5)));
}
