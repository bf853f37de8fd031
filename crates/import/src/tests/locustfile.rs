//! What has a note, and the form of scenarios. `tests/differential/test_import.py` compares their requests with Locust's.

use super::{imported, parsed_by_python};
use crate::{ImportOptions, Imported, Tool, import};

const IMPORTS: &str = "import json, logging, os, random, time; from locust import *\n";

fn import_file(file: &str) -> Imported {
    imported("locustfile.py", &parsed_by_python(&format!("{IMPORTS}{file}")), &ImportOptions::default())
}

/// A file with one task, whose body has these lines and a request.
fn with_task(body: &str) -> String {
    let body: String = body.lines().map(|line| format!("        {line}\n")).collect();
    format!("class U(HttpUser):\n    @task\n    def t(self):\n        self.client.get('/')\n{body}")
}

fn refusal(file: &str) -> String {
    let tree = parsed_by_python(&format!("{IMPORTS}{file}"));
    import("locustfile.py", &tree, Some(Tool::Locust), &ImportOptions::default()).expect_err(file).to_string()
}

/// Asserts that there is a note with these words on the line that ends with `#!`.
#[track_caller]
fn assert_noted(file: &str, words: &str) {
    let line = 2 + file.lines().position(|line| line.ends_with("#!")).expect("a marked line");
    let notes = import_file(file).notes;
    assert!(notes.iter().any(|note| note.at.line == line && note.message.contains(words)), "{file}\n{notes:#?}");
}

#[track_caller]
fn assert_has_lines(scenario: &str, expected: &str) {
    let (lines, expected): (Vec<_>, Vec<_>) =
        (scenario.lines().map(str::trim).collect(), expected.split(" ; ").collect());
    assert!(lines.windows(expected.len()).any(|lines| lines == expected), "{expected:?}\n{scenario}");
}

#[test]
fn statements_and_arguments_that_are_not_translated_have_a_note_on_their_line() {
    for (body, words) in [
        ("self.client.get(path_of(1)) #!", "(because of path_of())"),
        ("page = 1\npage = next_page()\nself.client.get(f'/{page}') #!", "(because of page)"),
        ("page = 1\nwhile more():\n    page += 1\nself.client.get(f'/{page}') #!", "not translated"),
        ("for i in range(3): #!\n    break", "not translated: for"),
        ("self.client.get('/', cookies={'a': 'b'}) #!", "`cookies`"),
        ("self.client.get('/', verify=False) #!", "--insecure"),
        ("self.client.get('/', headers=make()) #!", "`headers`"),
        ("self.client.post('/', json=2 ** 70) #!", "not translated"),
        ("self.client.post('/', json=123456789012345678901234567890) #!", "not translated"),
        ("self.client.post('/', data=self.client.get('/').json()) #!", "not translated"),
        ("self.client.get(f'/{[1]}') #!", "not translated"),
        ("self.client.get(os.getenv('PATH_OF', '/')) #!", "PATH_OF"),
        ("with self.rest('GET', '/') as r: #!\n    assert r.js['a']", "only fails the request"),
        ("self.wait_time = constant(1) #!", "not translated"),
        ("print(self.client.get('/')) #!", "not translated"),
        ("try:\n    a = self.client.get('/').json()['a']\nexcept KeyError: #!\n    pass", "`except`"),
        (
            "with self.client.get('/', catch_response=True) as r:\n    if len(r.text) < 9:\n        r.failure('') #!",
            "`check`",
        ),
        (
            "h = {}\nif random.random() < 0.5:\n    h['A'] = 'b'\nself.client.get('/', headers=h) #!",
            "`A` is sent empty",
        ),
        ("a = self.client.get('/').json().get('a')\nself.client.get('/', params={'a': a}) #!", "`a` is sent as None"),
    ] {
        assert_noted(&with_task(body), words);
    }
}

#[test]
fn definitions_that_are_not_translated_have_a_note_on_their_line() {
    let method = "    def u(self):\n        self.client.get('/u')\n";
    for (before, after, words) in [
        ("", format!("    @task(weight_of()) #!\n{method}"), "weight"),
        ("", format!("    @task\n    @retry(3) #!\n{method}"), "the decorator retry"),
        ("", format!("    @task\n    @tag(name()) #!\n{method}"), "tag"),
        ("", "    wait_time = lambda self: 1 #!".into(), "not translated"),
        ("", "    def wait_time(self): #!\n        return 1".into(), "`wait_time`"),
        ("", "    network_timeout = 5 #!".into(), "`network_timeout`"),
        ("", "    tasks = [elsewhere] #!".into(), "does not define"),
        ("", "U.weight = 3 #!".into(), "not translated"),
        ("", "class V(Mixin, U): #!\n    pass".into(), "Mixin"),
        ("", "class V(User): #!\n    pass".into(), "not an HttpUser"),
        ("", "    @task\n    def u(self): #!\n        page = 1\n        go(page)".into(), "the others run more often"),
        ("from shop import AdminUser #!\n", String::new(), "shop.AdminUser"),
        ("SEED = random.randint(1, 9) #!\n", String::new(), "not translated"),
        ("@events.request.add_listener\ndef count(**_): #!\n    add()\n", String::new(), "listener"),
        ("IDS = [1, 2]\n", "        self.client.get(f'/{IDS.pop()}') #!".into(), "is shared"),
        ("", "        self.ids.append(1) #!\n    ids = []".into(), "is shared"),
        ("n = 0\n", "        global n\n        n += 1 #!".into(), "is shared"),
    ] {
        assert_noted(&format!("{before}{}{after}", with_task("")), words);
    }
}

#[test]
fn what_has_no_effect_on_the_load_has_no_note() {
    let before = "log = logging.getLogger(__name__)\ndef unused():\n    anything()\n\
                  @events.test_start.add_listener\ndef hello(**_):\n    print('hello')\n";
    let body = "'Looks.'\nr = self.client.get('/')\nif r.url != '/':\n    log.info(f'{r.json().get(\"a\")}')";
    let made = import_file(&format!("{before}{}if __name__ == '__main__':\n    main()", with_task(body)));
    assert_eq!(made.notes, []);
    assert!(!made.scenario.contains("extract"), "{}", made.scenario);
}

#[test]
fn a_file_without_a_translated_request_is_refused_with_the_reasons() {
    let error = refusal(
        "class U(HttpUser):\n    @task\n    def t(self):\n        page = 1\n        self.client.get(path_of(page))",
    );
    assert!(error.contains("no request could be imported") && error.contains("line 6: not translated"), "{error}");
}

#[test]
fn a_file_that_computes_without_bounds_is_refused_or_noted() {
    assert_noted(&with_task("self.client.post('/', data='a' * 10 ** 12) #!"), "not translated");
    assert_noted(&format!("def again():\n    again() #!\n{}", with_task("again()")), "not translated");
    let loops = "for a in range(9999):\n    for b in range(9999):\n        c = a\n";
    assert!(refusal(&format!("{loops}{}", with_task(""))).contains("computes too much"));
}

#[test]
fn wait_times_are_those_of_locust() {
    let file = "
class Calm(HttpUser):
    abstract = True
    wait_time = between(max_wait=2 * 3, min_wait=0.5)

class Hasty(HttpUser):
    abstract = True
    wait_time = constant_throughput(10)
    weight = 2

class Visitor(Calm, Hasty):
    @task
    class Outer(TaskSet):
        wait_time = constant_pacing(1)

        @task
        class Inner(TaskSet):
            @task
            def rest(self):
                self.client.get('/')
                time.sleep(random.uniform(1, 2))
                time.sleep(random.randint(1, 3))
                self.wait()
";
    let made = import_file(file).scenario;
    assert_has_lines(&made, "weight: 2 ; wait_time: 0.5s..6s");
    assert_has_lines(&made, "wait_time: pacing 1s ; tasks: ; Inner: ; iterations: forever ; wait_time: 0.5s..6s");
    assert_has_lines(
        &made,
        "- wait: 1s..2s ; - repeat: \"{{ random_int(1, 3) }}\" ; steps: ; - wait: 1s ; - wait: 0.5s..6s",
    );
}

#[test]
fn the_only_task_set_starts_and_stops_with_its_user() {
    let file = "
class Shopping(TaskSet):
    def on_start(self):
        self.token = self.client.post('/login').json()['token']

    def on_stop(self):
        self.client.post('/logout')

    @task
    def browse(self):
        self.client.get('/', headers={'X-Token': self.token})

class Shopper(HttpUser):
    tasks = [Shopping]
";
    let made = import_file(file);
    assert_eq!(made.notes, []);
    assert_has_lines(
        &made.scenario,
        "on_start: ; - post: /login ; extract: { token: $.token } ; on_stop: ; - post: /logout",
    );
    assert_has_lines(&made.scenario, "headers: { X-Token: \"{{ token }}\" }");
}

#[test]
fn an_overridden_task_stays_a_task_as_in_locust() {
    let made = import_file(&format!(
        "{}class V(U):\n    @task(3)\n    def t(self):\n        self.client.get('/v')",
        with_task("")
    ));
    assert_has_lines(&made.scenario, "V: ; tasks: ; t: ; steps: ; - get: / ; t 2: ; weight: 3 ; steps: ; - get: /v");
}
