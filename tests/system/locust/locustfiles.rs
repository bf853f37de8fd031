//! Locustfiles on one machine: one command, and counts that equal those of a real nginx.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use serde_json::Value;

use super::python_locust::environment;
use crate::support::akrida::{Akrida, Ended, program};
use crate::support::nginx::Nginx;

/// Both HTTP clients and one of its own, task sets in order, nested and with transitions, tags, weights, catch_response, an
/// exception and an option.
const LOCUSTFILE: &str = r#"
import time
from http.client import HTTPConnection

from locust import FastHttpUser, HttpUser, MarkovTaskSet, SequentialTaskSet, User, constant, events, tag, task, transition

print("printed by the file")


@events.init_command_line_parser.add_listener
def add_option(parser):
    parser.add_argument("--title", default="of nobody")


@events.spawning_complete.add_listener
def say(user_count, **_):
    print(f"all {user_count} are here")


class Visitor(HttpUser):
    wait_time = constant(0.02)
    weight = 2

    @task(3)
    def home(self):
        self.client.get("/")

    @task
    def missing(self):
        self.client.get("/missing")

    @task
    def expected(self):
        with self.client.get("/missing", name="expected", catch_response=True) as response:
            response.success()

    @task
    def refused(self):
        with self.client.get("/", name="refused", catch_response=True) as response:
            response.failure("not as it should be")

    @task
    def titled(self):
        self.client.get("/", name=self.environment.parsed_options.title)

    @tag("broken")
    @task
    def broken(self):
        raise ValueError("no luck")


class Buyer(FastHttpUser):
    wait_time = constant(0.02)

    @task
    class Buying(SequentialTaskSet):
        @task
        def look(self):
            self.client.get("/big")

        @task
        def buy(self):
            self.client.post("/missing", name="buy")
            self.interrupt()


class Walker(HttpUser):
    wait_time = constant(0.02)

    @task
    class Walking(MarkovTaskSet):
        @transition("there")
        def here(self):
            self.client.get("/", name="here")

        @transition("here")
        def there(self):
            self.client.get("/", name="there")


class Caller(User):
    wait_time = constant(0.02)

    @task
    def call(self):
        began = time.perf_counter()
        connection = HTTPConnection(self.host.removeprefix("http://"))
        connection.request("GET", "/big")
        told = {"response_length": len(connection.getresponse().read()), "exception": None, "context": {}}
        took_ms = (time.perf_counter() - began) * 1000
        self.environment.events.request.fire(request_type="CALL", name="called", response_time=took_ms, **told)
"#;

/// A directory with this locustfile.
pub(super) fn with_locustfile(text: &str) -> Akrida {
    let akrida = Akrida::with_scenario("");
    fs::write(akrida.directory().join("locustfile.py"), text).unwrap();
    akrida
}

/// Runs it with these arguments.
pub(super) fn run(akrida: &Akrida, arguments: &[&str]) -> Ended {
    let python = environment();
    let of_locust = ["-f", "locustfile.py", "--python", python.to_str().unwrap()];
    akrida.run(&[&of_locust[..], arguments].concat())
}

fn endpoint<'a>(ended: &'a Ended, name: &str) -> &'a Value {
    let endpoints = ended.summary["endpoints"].as_array().unwrap();
    endpoints.iter().find(|endpoint| endpoint["name"] == name).unwrap_or_else(|| panic!("{name}: {}", ended.stderr))
}

#[test]
fn an_unmodified_locustfile_runs_by_one_command_and_counts_what_the_target_got() {
    let mut nginx = Nginx::start();
    let akrida = with_locustfile(LOCUSTFILE);
    let load = ["-H", &nginx.url(), "-u", "12", "-r", "12", "-t", "5s", "--processes", "2"];
    let ended = run(&akrida, &[&load[..], &["--title", "of the shop"]].concat());
    let log = nginx.log_lines();
    assert_eq!(ended.code, Some(1), "{}", ended.stderr);
    assert!(ended.stdout.contains("printed by the file"), "{}", ended.stderr);
    assert!(ended.stdout.contains("all 12 are here"), "{}", ended.stderr);
    assert_eq!(ended.total("requests"), log.len() as u64, "{}", ended.stderr);

    let logged = |line: &str| log.iter().filter(|logged| *logged == line).count() as u64;
    let requests = |name: &str| endpoint(&ended, name)["requests"].as_u64().unwrap();
    let of_visitors = requests("/") + requests("refused") + requests("of the shop");
    assert_eq!(of_visitors + requests("here") + requests("there"), logged("200 GET /"));
    assert_eq!(requests("/missing") + requests("expected"), logged("404 GET /missing"));
    assert_eq!(requests("/big") + requests("called"), logged("200 GET /big"));
    assert_eq!(ended.total("rounded_latencies"), 0, "our own processes tell three digits");
    let failures = |name: &str| endpoint(&ended, name)["failures"].as_u64().unwrap();
    assert_eq!((failures("expected"), failures("refused")), (0, requests("refused")));
    assert_eq!(failures("/missing"), requests("/missing"));
    assert!(ended.errors().iter().any(|(text, _)| text == "not as it should be"), "{:?}", ended.errors());
    let exceptions = ended.summary["exceptions"].as_array().unwrap();
    assert_eq!((exceptions.len(), &exceptions[0]["message"]), (1, &Value::from("no luck")), "{}", ended.summary);
}

#[test]
fn users_of_a_killed_locust_process_run_on_and_what_it_took_along_is_said() {
    let mut nginx = Nginx::start();
    let akrida = with_locustfile(
        "
import os, time
from locust import FastHttpUser, constant, task

BEGAN = time.time()

def is_first():
    try:
        os.mkdir('killed')
        return True
    except FileExistsError:
        return False

class Visitor(FastHttpUser):
    wait_time = constant(0.02)

    @task
    def home(self):
        self.client.get('/')
        if time.time() > BEGAN + 4 and is_first():
            os.kill(os.getpid(), 9)
",
    );
    let ended = run(&akrida, &["-H", &nginx.url(), "-u", "6", "-r", "6", "-t", "7s", "--processes", "2"]);
    assert!(akrida.directory().join("killed").exists(), "{}", ended.stderr);
    let (reported, received) = (ended.total("requests"), nginx.log_lines().len() as u64);
    // Three users send at most fifty requests a second each, and report every second.
    assert!((received.saturating_sub(300)..=received).contains(&reported), "{reported} of {received}");
    assert!(
        ended.summary["validity"]["reasons"].to_string().contains("lost with a Locust process"),
        "{}",
        ended.stderr
    );
    let users = ended.summary["series"].as_array().unwrap().iter().map(|point| point["users"].as_u64().unwrap());
    assert_eq!(users.skip(5).max(), Some(6), "{}", ended.summary);
}

#[test]
fn a_load_shape_decides_the_users_and_their_classes() {
    let mut nginx = Nginx::start();
    let shape = "
from locust import LoadTestShape

class Steps(LoadTestShape):
    def tick(self):
        run_time = self.get_run_time()
        if run_time < 2:
            return (2, 10, [Walker])
        return (5, 10, [Caller]) if run_time < 4 else None
";
    let akrida = with_locustfile(&format!("{LOCUSTFILE}\n{shape}"));
    let ended = run(&akrida, &["-H", &nginx.url(), "--exclude-tags", "broken", "--processes", "1"]);
    assert_eq!(ended.total("requests"), nginx.log_lines().len() as u64, "{}", ended.stderr);
    let users = ended.summary["series"].as_array().unwrap().iter().map(|point| point["users"].as_u64().unwrap());
    assert_eq!(users.max(), Some(5), "{}", ended.summary);
    let endpoints = ended.summary["endpoints"].as_array().unwrap().iter();
    let mut names: Vec<_> = endpoints.map(|endpoint| endpoint["name"].as_str().unwrap()).collect();
    names.sort_unstable();
    assert_eq!(names, ["called", "here", "there"], "the shape chooses the classes");
}

#[test]
fn the_oldest_locust_runs_a_file_by_the_same_command() {
    let mut nginx = Nginx::start();
    let akrida = with_locustfile(
        "
from locust import FastHttpUser, HttpUser, constant, task

class Visitor(HttpUser):
    wait_time = constant(0.05)

    @task
    def home(self):
        self.client.get('/')

class Buyer(FastHttpUser):
    wait_time = constant(0.05)

    @task
    def missing(self):
        self.client.get('/missing')
",
    );
    let python = environment().with_file_name("locust-oldest");
    let load = ["-H", &nginx.url(), "-u", "4", "-r", "4", "-t", "2s", "--python", python.to_str().unwrap()];
    let ended = akrida.run(&[&["-f", "locustfile.py"][..], &load].concat());
    assert_eq!(ended.code, Some(1), "{}", ended.stderr);
    assert_eq!(ended.total("requests"), nginx.log_lines().len() as u64, "{}", ended.stderr);
    assert_eq!(endpoint(&ended, "/missing")["failures"], endpoint(&ended, "/missing")["requests"]);
    assert_eq!(ended.total("rounded_latencies"), 0, "we record three digits in every version");
}

mod extended {
    use super::*;

    #[test]
    fn what_a_locust_process_did_not_send_while_it_stood_still_is_said() {
        let nginx = Nginx::start();
        let akrida = with_locustfile(
            "
from gevent import monkey
from locust import FastHttpUser, constant, task

stand_still = monkey.get_original('time', 'sleep')

class Visitor(FastHttpUser):
    wait_time = constant(0.02)
    sent = 0

    @task
    def home(self):
        self.client.get('/')
        Visitor.sent += 1
        if Visitor.sent == 300:
            stand_still(5)
        if Visitor.sent == 450:
            self.environment.runner.quit()
",
        );
        let ended = run(&akrida, &["-H", &nginx.url(), "-u", "3", "-r", "3", "-t", "60s", "--processes", "1"]);
        let reasons = ended.summary["validity"]["reasons"].to_string();
        assert!(reasons.contains("a Locust process stalled"), "{reasons} {}", ended.stderr);
    }

    #[test]
    fn what_is_wrong_is_said_before_anything_starts() {
        let broken = run(&with_locustfile("from locust import User\nclass A(User):\n    weight = nothing\n"), &[]);
        assert_eq!(broken.code, Some(2), "{}", broken.stderr);
        assert!(broken.stderr.contains("locustfile.py\", line 3"), "{}", broken.stderr);
        assert!(broken.stderr.contains("NameError: name 'nothing' is not defined"), "{}", broken.stderr);

        let unknown = run(&with_locustfile(LOCUSTFILE), &["--titel", "x"]);
        assert_eq!(unknown.code, Some(2), "{}", unknown.stderr);
        assert!(unknown.stderr.contains("unrecognized arguments: --titel"), "{}", unknown.stderr);

        let akrida = with_locustfile(LOCUSTFILE);
        fs::write(akrida.directory().join("locust.conf"), "title = a\nuserz = 500\n").unwrap();
        let mistyped = run(&akrida, &[]);
        assert_eq!(mistyped.code, Some(2), "{}", mistyped.stderr);
        let place = "\nlocust.conf:2: userz: unknown key; did you mean users?\n";
        assert!(mistyped.stderr.ends_with(place) && !mistyped.stderr.contains("locust.conf:1:"), "{}", mistyped.stderr);

        let akrida = with_locustfile(LOCUSTFILE);
        let (file, python) = (akrida.directory().join("locustfile.py"), environment());
        let check = |file: &Path| program().arg("check").arg(file).arg("--python").arg(&python).output().unwrap();
        let good = String::from_utf8(check(&file).stdout).unwrap();
        assert!(
            good.contains("locustfile.py: OK, user classes Visitor, Buyer, Walker, Caller, loaded by Locust 2."),
            "{good}"
        );
        fs::write(&file, "class A(:\n").unwrap();
        let bad = check(&file);
        assert!(
            bad.status.code() == Some(2) && String::from_utf8_lossy(&bad.stderr).contains("SyntaxError"),
            "{bad:?}"
        );

        let empty = run(&with_locustfile("import locust\n"), &[]);
        // A busy machine makes any import slow.
        let said = empty.stderr.replace("akrida: waiting for the import of the locustfile\n", "");
        assert_eq!((empty.code, said.as_str()), (Some(2), "akrida: locustfile.py has no user class\n"));

        let shape = "from locust import LoadTestShape\nclass Steps(LoadTestShape):\n    def tick(self):\n        \
                 return (self.users, 1)\n";
        let shaped = run(&with_locustfile(&format!("{LOCUSTFILE}\n{shape}")), &[]);
        assert_eq!(shaped.code, Some(2), "{}", shaped.stderr);
        assert!(shaped.stderr.contains("load shape Steps cannot be followed: AttributeError"), "{}", shaped.stderr);

        let akrida = with_locustfile(LOCUSTFILE);
        let bare = akrida.directory().join("python");
        let python = environment().join("bin/python");
        // Without the packages that are installed beside it.
        fs::write(&bare, format!("#!/bin/sh\nexec {} -S \"$@\"\n", python.display())).unwrap();
        fs::set_permissions(&bare, fs::Permissions::from_mode(0o755)).unwrap();
        let without = akrida.run(&["-f", "locustfile.py", "--python", bare.to_str().unwrap()]);
        assert_eq!(without.code, Some(2), "{}", without.stderr);
        assert!(without.stderr.contains("python -m pip install locust"), "{}", without.stderr);
        let nowhere = akrida.run(&["-f", "locustfile.py"]);
        assert!(nowhere.code == Some(2) && nowhere.stderr.contains("--python names"), "{}", nowhere.stderr);
    }

    #[test]
    fn a_folder_of_files_runs_as_one_and_so_does_a_list() {
        let mut nginx = Nginx::start();
        let akrida = Akrida::with_scenario("");
        fs::create_dir(akrida.directory().join("shop")).unwrap();
        for class in ["Visitor", "Buyer"] {
            let text = format!(
                "from locust import FastHttpUser, constant, task\n\nclass {class}(FastHttpUser):\n    \
             wait_time = constant(0.05)\n\n    @task\n    def look(self):\n        \
             self.client.get('/', name='{class}')\n"
            );
            fs::write(akrida.directory().join(format!("shop/{class}.py")), text).unwrap();
        }
        let python = environment();
        let python = python.to_str().unwrap();
        let load = ["-H", &nginx.url(), "-u", "2", "-r", "2", "-t", "2s"];
        let ended = akrida.run(&[&["-f", "shop", "--python", python][..], &load].concat());
        assert_eq!(ended.code, Some(0), "{}", ended.stderr);
        let requests = |name: &str| endpoint(&ended, name)["requests"].as_u64().unwrap();
        assert_eq!(requests("Visitor") + requests("Buyer"), nginx.log_lines().len() as u64, "{}", ended.stderr);

        let check = |named: &str| {
            let mut command = program();
            command.current_dir(akrida.directory()).args(["check", named, "--python", python]).output().unwrap()
        };
        let several = String::from_utf8(check("shop/Visitor.py,shop/Buyer.py").stdout).unwrap();
        assert!(several.contains("OK, user classes Visitor, Buyer, loaded by Locust"), "{several}");
        fs::create_dir(akrida.directory().join("empty")).unwrap();
        let nothing = check("empty");
        let reason = String::from_utf8_lossy(&nothing.stderr);
        assert!(
            nothing.status.code() == Some(2) && reason.contains("any locustfiles in directory 'empty'"),
            "{reason}"
        );
    }

    #[test]
    fn a_file_in_a_package_called_locust_sees_the_variables_of_its_load() {
        let akrida = Akrida::with_scenario("");
        fs::create_dir(akrida.directory().join("locust")).unwrap();
        fs::write(akrida.directory().join("locust/__init__.py"), "").unwrap();
        let text = "
import os
from locust import User, constant, task

class Visitor(User):
    host = os.environ['LOCUST_HOST']
    wait_time = constant(0.2)

    @task
    def say(self):
        print('at', self.host, 'with', os.environ['LOCUST_USERS'])
";
        fs::write(akrida.directory().join("locust/shop.py"), text).unwrap();
        let mut command = program();
        command.current_dir(akrida.directory()).env("LOCUST_HOST", "http://shop.test").env("LOCUST_USERS", "2");
        command
            .args(["-f", "locust/shop.py", "--headless", "--only-summary", "-t", "2s", "--python"])
            .arg(environment());
        let output = command.output().unwrap();
        let said = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && said.contains("at http://shop.test with 2"), "{output:?}");
    }

    #[test]
    fn a_repeated_body_above_the_file_size_limit_arrives_whole() {
        let akrida = with_locustfile(
            "
from gevent.pywsgi import WSGIServer
from locust import HttpUser, task

BODY = bytes(range(251)) * 16_000

def compare(request, start_response):
    start_response('200 OK' if request['wsgi.input'].read() == BODY else '400 Bad Request', [])
    return []

class Uploader(HttpUser):
    @task
    def upload(self):
        server = WSGIServer(('127.0.0.1', 0), compare, log=None)
        server.start()
        for _ in range(8):
            self.client.post(f'http://127.0.0.1:{server.server_port}/', data=BODY)
        self.environment.runner.quit()
",
        );
        let python = environment();
        let file = ["-f", "locustfile.py", "--python", python.to_str().unwrap()];
        let load = ["-H", "http://127.0.0.1", "-u", "1", "-t", "60s", "--processes", "1"];
        let ended = akrida.run_with_limit("--fsize=2000000", &[&file[..], &load].concat());
        assert_eq!((ended.code, ended.total("requests"), ended.total("failures")), (Some(0), 8, 0), "{}", ended.stderr);
    }

    #[test]
    fn names_and_figures_of_any_type_count() {
        let akrida = with_locustfile(
            "
from decimal import Decimal
from pathlib import PurePath
from locust import User, constant, task

class Caller(User):
    wait_time = constant(0.1)

    @task
    def call(self):
        for name in (PurePath('/orders'), 404):
            told = {'response_length': Decimal(3), 'exception': ValueError('no luck'), 'context': {}}
            self.environment.events.request.fire(request_type='CALL', name=name, response_time=Decimal(5), **told)
        self.environment.runner.quit()
",
        );
        let ended = run(&akrida, &["-t", "60s"]);
        for name in ["/orders", "404"] {
            let requests = endpoint(&ended, name)["requests"].as_u64();
            assert!(requests > Some(0), "{name}: {}", ended.stderr);
        }
        assert_eq!(ended.total("failures"), ended.total("requests"), "{}", ended.stderr);
    }

    #[test]
    fn classes_and_tags_are_those_that_were_asked_for() {
        let mut nginx = Nginx::start();
        let akrida = with_locustfile(LOCUSTFILE);
        let arguments = ["-H", &nginx.url(), "-u", "3", "-r", "3", "-t", "2s", "--processes", "1"];
        let ended = run(&akrida, &[&arguments[..], &["--exclude-tags", "broken", "--", "Visitor"]].concat());
        let log = nginx.log_lines();
        assert_eq!(ended.total("requests"), log.len() as u64, "{}", ended.stderr);
        assert!(!log.is_empty() && !log.iter().any(|line| line.ends_with("/big")), "only visitors run");
        assert_eq!(ended.summary["exceptions"].as_array().map(Vec::len), Some(0), "{}", ended.summary);
    }
}
