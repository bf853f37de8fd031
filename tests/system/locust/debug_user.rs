//! `--debug-user` shows what one user of a locustfile sends and gets.

use super::locustfiles::{run, with_locustfile};
use crate::support::akrida::Ended;

/// The file brings its own server, so that it can count what arrives.
const LOCUSTFILE: &str = r#"
from gevent.pywsgi import WSGIServer
from locust import FastHttpUser, HttpUser, SequentialTaskSet, User, constant, events, task
from locust.exception import StopUser

received = []

def serve(request, respond):
    path = request["PATH_INFO"]
    received.append(path)
    status = {"/old": "302 Found", "/missing": "404 Not Found"}.get(path, "200 OK")
    cookies = [("Set-Cookie", "sid=secret-1; Path=/"), ("Set-Cookie", "other=secret-2")]
    respond(status, [("Location", "/new"), *cookies] if path == "/old" else [])
    return [b"body of " + path.encode()]

server = WSGIServer(("127.0.0.1", 0), serve, log=None)
server.start()

@events.test_stop.add_listener
def report(**_):
    print("received", *received)

class Checkout(SequentialTaskSet):
    @task
    def pay(self):
        self.client.get("/missing")
        self.interrupt()

    @task
    def receipt(self):
        print("stream", self.client.get("/stream", stream=True).content)

class Steps(User):
    abstract = True
    host = f"http://127.0.0.1:{server.server_port}"
    wait_time = constant(3600)

    def on_start(self):
        self.client.post("/login", data="who=ann", headers={"Authorization": "Bearer secret-3"})

    @task(5)
    def moved(self):
        self.client.get("/old")
        raise StopUser

    @task(0)
    def never(self):
        self.client.get("/never")

    @task
    def broken(self):
        with self.client.get("/", catch_response=True) as response:
            response.failure("no luck")
        {}["id"]

    def on_stop(self):
        events.request.fire(request_type="SQL", name="cleanup", response_time=2.5, response_length=0)

class Plain(Steps, HttpUser):
    tasks = [Checkout]

class Fast(Steps, FastHttpUser):
    tasks = [Checkout]

class Waiting(User):
    wait_time = constant(3600)

    @task
    def idle(self):
        pass
"#;

fn debug(arguments: &[&str]) -> Ended {
    run(&with_locustfile(LOCUSTFILE), &[&["--debug-user"], arguments].concat())
}

/// Whether lines with these beginnings are all there, in this order.
fn assert_shows(ended: &Ended, lines: &[&str]) {
    let mut rest = ended.stdout.lines();
    for line in lines {
        assert!(
            rest.any(|shown| shown.starts_with(line)),
            "no {line:?} in its place in\n{}\n{}",
            ended.stdout,
            ended.stderr
        );
    }
}

#[test]
fn each_task_runs_once_and_its_requests_are_shown_with_secrets_masked() {
    for class in ["Plain", "Fast"] {
        let ended = debug(&[class]);
        let lines = [
            "== on_start",
            "> POST /login HTTP/1.1",
            "> Authorization: Bearer ***",
            "> who=ann",
            "< 200",
            "< body of /login",
            "  passed in ",
            "== moved",
            "> GET /old HTTP/1.1",
            "< 302",
            "> GET /new HTTP/1.1",
            "< body of /new",
            "  stop_user",
            "== broken",
            "  FAILED  KeyError: 'id' (",
            "== Checkout.pay",
            "< 404",
            "  FAILED in ",
            "  interrupt",
            "== Checkout.receipt",
            "stream ",
            "== on_stop",
            "> SQL cleanup",
            "  passed in 2.50 ms",
            "received /login /old /new / /missing /stream",
            "3 failures",
        ];
        assert_shows(&ended, &lines);
        for text in [" ms: no luck\n", ": other=***\n", "b'body of /stream'", " ms, first byte "] {
            assert!(ended.stdout.contains(text), "{text}\n{}", ended.stdout);
        }
        let redirected = ended.stdout.split("== ").find(|task| task.starts_with("moved")).unwrap();
        assert!(!redirected.contains("first byte"), "the phases of the whole call fit no exchange\n{redirected}");
        assert!(!ended.stdout.contains("secret-"), "{}", ended.stdout);
        assert_eq!(ended.code, Some(1));
    }
}

#[test]
fn with_a_run_time_the_user_waits_as_in_a_run() {
    let ended = debug(&["Waiting", "-t", "1s"]);
    assert_shows(&ended, &["user class Waiting", "== idle", "  wait    3600s", "nothing failed"]);
    assert_eq!(ended.code, Some(0));
}

#[test]
fn rows_of_a_data_file_come_in_order() {
    let akrida = with_locustfile(
        "import akrida
from locust import User, task

ids = akrida.data('ids.csv')

class Reader(User):
    @task
    def read(self):
        print('rows', *(ids.next()['id'] for _ in range(3)))
",
    );
    std::fs::write(akrida.directory().join("ids.csv"), "id\na\nb\n").unwrap();
    assert_shows(&run(&akrida, &["--debug-user"]), &["== read", "rows a b a", "nothing failed"]);
}

mod extended {
    use super::*;

    #[test]
    fn a_user_of_each_named_class_runs_and_the_others_are_named() {
        let class =
            |name: &str| format!("class {name}(User):\n    @task\n    def work(self):\n        print('as {name}')\n");
        let akrida = with_locustfile(&format!("from locust import User, task\n{}{}", class("Reader"), class("Editor")));
        let hint = "not tried: Editor; to try all classes: --debug-user Reader Editor";
        assert_shows(&run(&akrida, &["--debug-user"]), &["as Reader", hint, "nothing failed"]);
        let all = run(&akrida, &["--debug-user", "Reader", "Editor"]);
        assert_shows(&all, &["user class Reader", "as Reader", "user class Editor", "as Editor", "nothing failed"]);
    }
}
