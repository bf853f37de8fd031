#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "tests")]

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use akrida_model::document::{Format, Source};
use akrida_scenario::load;
use minijinja::{Environment, Value};

use crate::{ImportOptions, Imported, Tool, decoded, import, locust};

/// The functions of templates by their names; what they give does not matter here.
fn functions(environment: &mut Environment<'static>) {
    for name in ["random_int", "random_choice", "random_string", "uuid", "now"] {
        environment.add_function(name, |_: minijinja::value::Rest<Value>| 1);
    }
    environment.add_filter("date", |_: minijinja::value::Rest<Value>| 1);
}

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("samples").join(name)
}

fn text_of(name: &str) -> String {
    decoded(std::fs::read(sample(name)).expect("a sample")).expect("text")
}

/// Imports a text and holds the scenario by what `akrida check` does.
fn imported(name: &str, text: &str, wishes: &ImportOptions) -> Imported {
    let tool = name.ends_with(".py").then_some(Tool::Locust);
    let imported = import(name, text, tool, wishes).unwrap_or_else(|error| panic!("{error}"));
    let source = Source { name: "made.yml", text: &imported.scenario, format: Format::Yaml };
    if let Err(problems) = load(&source, functions) {
        panic!("{problems:#?}\n{}", imported.scenario);
    }
    imported
}

/// What Python says about a text.
fn parsed_by_python(text: &str) -> String {
    let mut python = Command::new("python3");
    python.args(["-I", "-c", locust::PARSER]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut python = python.spawn().expect("python3 is installed");
    python.stdin.take().expect("piped").write_all(text.as_bytes()).expect("read");
    String::from_utf8(python.wait_with_output().expect("ends").stdout).expect("JSON")
}

#[test]
fn samples_become_these_scenarios() {
    for name in ["shop.har", "pets.yml", "shop.postman_collection.json", "locustfile.py"] {
        let mut text = text_of(name);
        if name.ends_with(".py") {
            text = parsed_by_python(&text);
        }
        let imported = imported(name, &text, &ImportOptions::default());
        let notes: String =
            imported.notes.iter().map(|note| format!("{name}:{}: {}\n", note.at.line, note.message)).collect();
        for (file, made) in [(format!("{name}.akrida.yml"), imported.scenario), (format!("{name}.notes"), notes)] {
            let file = sample(&file);
            if std::env::var_os("UPDATE_GOLDEN").is_some() {
                std::fs::write(&file, &made).expect("written");
            }
            assert_eq!(std::fs::read_to_string(&file).unwrap_or_default(), made, "{}", file.display());
        }
    }
}

#[test]
fn headers_and_forms_that_have_a_name_are_sent() {
    let file = "
from locust import HttpUser, task

HEADERS = {'Accept': 'application/json'}
LOGIN = {'user': 'ann'}

class Visitor(HttpUser):
    def on_start(self):
        response = self.client.post('/login', data=LOGIN, headers=HEADERS)
        token = response.json()['token']
        self.client.headers.update({'Authorization': f'Bearer {token}'})
        self.client.headers['X-Shop'] = 'north'
        self.extra = {**HEADERS, 'X-Page': 'cart'}

    @task
    def browse(self):
        self.client.get('/', headers=self.extra)
";
    let made = imported("locustfile.py", &parsed_by_python(file), &ImportOptions::default());
    assert!(made.notes.is_empty(), "{:?}", made.notes);
    let (login, browse) = made.scenario.split_once("tasks:").expect("tasks");
    assert!(login.contains("Accept: application/json") && login.contains("form:\n          user: ann"), "{login}");
    assert!(!login.contains("Authorization"), "nobody has a token yet: {login}");
    for header in ["Authorization: \"Bearer {{ token }}\"", "X-Shop: north", "X-Page: cart"] {
        assert!(browse.contains(header), "{header}: {browse}");
    }
}

#[test]
fn what_the_only_set_of_tasks_does_at_its_start_its_users_do_at_theirs() {
    let shopper = "
from locust import HttpUser, TaskSet, task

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
    let made = imported("locustfile.py", &parsed_by_python(shopper), &ImportOptions::default());
    assert!(made.notes.is_empty(), "{:?}", made.notes);
    let (start, stop) = made.scenario.split_once("on_stop:").expect("both");
    assert!(start.contains("on_start:") && start.contains("post: /login"), "{start}");
    assert!(stop.contains("post: /logout") && stop.contains("X-Token: \"{{ token }}\""), "{stop}");

    let other_task = "
    @task
    def look(self):
        self.client.get('/look')
";
    let made =
        imported("locustfile.py", &parsed_by_python(&format!("{shopper}{other_task}")), &ImportOptions::default());
    assert!(!made.scenario.contains("post: /login"), "the set begins again and again: {}", made.scenario);
    assert!(made.notes.iter().any(|note| note.message.contains("`on_start` of a set")), "{:?}", made.notes);
}

#[test]
fn a_loop_in_a_loop_knows_the_rounds_of_both() {
    let file = "
from locust import HttpUser, task

class Visitor(HttpUser):
    @task
    def browse(self):
        for i in range(3):
            for j in range(2):
                self.client.get(f'/{i}/{j}')
";
    let made = imported("locustfile.py", &parsed_by_python(file), &ImportOptions::default());
    let expected = [
        "- repeat: 3",
        "steps:",
        "- set:",
        "i: \"{{ loop_index }}\"",
        "- repeat: 2",
        "steps:",
        "- get: \"/{{ i }}/{{ loop_index }}\"",
    ];
    let lines: Vec<&str> = made.scenario.lines().map(str::trim).collect();
    assert!(lines.windows(expected.len()).any(|lines| lines == expected), "{}", made.scenario);
}

#[test]
fn a_value_is_kept_of_a_response_without_a_name() {
    let file = "
from locust import HttpUser, task

class Visitor(HttpUser):
    def on_start(self):
        self.token = self.client.post('/login').json()['token']
        self.prepare()

    def on_stop(self):
        self.client.post('/logout', json={'token': self.token})

    @task
    def browse(self):
        self.client.get('/')
";
    let made = imported("locustfile.py", &parsed_by_python(file), &ImportOptions::default());
    let (start, stop) = made.scenario.split_once("on_stop:").expect("both");
    assert!(start.contains("token: $.token") && start.contains("self.prepare()"), "{start}");
    assert!(stop.contains("token: \"{{ token }}\"") && !stop.contains("prepare"), "{stop}");
}

#[test]
fn signs_that_python_wants_doubled_are_sent_once() {
    let file = "
from locust import HttpUser, task

class Visitor(HttpUser):
    @task
    def search(self):
        page = 2
        self.client.get('/search?q=a%%20b&page=%s&of=5%%' % page, name='{{all}} {}{{}}'.format(page))
";
    let made = imported("locustfile.py", &parsed_by_python(file), &ImportOptions::default()).scenario;
    assert!(made.contains(r#"- get: "/search?q=a%20b&page={{ page }}&of=5%""#), "{made}");
    assert!(made.contains(r#"name: "{all} {{ page }}{}""#), "{made}");
}

#[test]
fn the_first_base_that_says_something_counts() {
    let file = "
from locust import HttpUser, constant, task

class Calm(HttpUser):
    wait_time = constant(5)

class Hasty(HttpUser):
    wait_time = constant(1)
    weight = 2

class Visitor(Calm, Hasty):
    @task
    def browse(self):
        self.client.get('/')
";
    let made = imported("locustfile.py", &parsed_by_python(file), &ImportOptions::default()).scenario;
    assert!(made.contains("wait_time: 5s") && made.contains("weight: 2"), "{made}");
}

#[test]
fn schemas_that_refer_to_many_others_are_cut_short_with_a_note() {
    let reference = |schema: usize| format!("{{ $ref: '#/components/schemas/S{schema}' }}");
    let schemas = (0..20).map(|schema| {
        let others = (1..=4).map(|next| format!(", p{next}: {}", reference((schema + next) % 20)));
        format!("    S{schema}: {{ properties: {{ name: {{ type: string }}{} }} }}\n", others.collect::<String>())
    });
    let text = format!(
        "openapi: 3.1.0\nservers: [{{ url: https://api.example }}]\npaths:\n  /:\n    post:\n      requestBody:\n        \
         content: {{ application/json: {{ schema: {} }} }}\ncomponents:\n  schemas:\n{}",
        reference(0),
        schemas.collect::<String>()
    );
    let notes = imported("api.yml", &text, &ImportOptions::default()).notes;
    let cut = notes.iter().filter(|note| note.message.contains("cut short after 1000 schemas"));
    assert_eq!(cut.count(), 1, "{notes:?}");
}

#[test]
fn a_request_has_the_credentials_of_the_innermost_part_that_says_any() {
    let text = r#"{
        "info": { "name": "Shop" },
        "auth": { "type": "apikey", "apikey": { "key": "X-Key", "value": "{{key}}" } },
        "item": [
            { "name": "open", "request": { "auth": { "type": "noauth" }, "url": "http://a.test/open" } },
            { "name": "keyed", "request": "http://a.test/keyed" },
            {
                "name": "folder",
                "auth": { "type": "bearer", "bearer": { "token": "{{token}}" } },
                "item": [{ "name": "inner", "request": { "url": "http://a.test/inner" } }]
            }
        ]
    }"#;
    let made = imported("collection.json", text, &ImportOptions::default()).scenario;
    let (open, rest) = made.split_once("keyed:").expect("a task");
    let (keyed, inner) = rest.split_once("folder:").expect("another task");
    let (key, token) = ("X-Key: \"{{ key }}\"", "bearer: \"{{ token }}\"");
    let has = |part: &str| (part.contains(key), part.contains(token));
    assert_eq!([open, keyed, inner].map(has), [(false, false), (true, false), (false, true)]);
}

#[test]
fn each_password_that_is_left_out_has_a_variable_of_its_own() {
    let request = |url: &str, token: &str| {
        let auth = format!(r#"{{ "type": "bearer", "bearer": {{ "token": "{token}" }} }}"#);
        format!(r#"{{ "name": "{url}", "request": {{ "url": "http://a.test/{url}", "auth": {auth} }} }}"#)
    };
    let items = [request("a", "one"), request("b", "two"), request("c", "one")].join(",");
    let made =
        imported("collection.json", &format!(r#"{{ "info": {{}}, "item": [{items}] }}"#), &ImportOptions::default());
    let tokens = made.scenario.lines().filter_map(|line| line.trim().strip_prefix("bearer: "));
    assert_eq!(tokens.collect::<Vec<_>>(), [r#""{{ password }}""#, r#""{{ password_2 }}""#, r#""{{ password }}""#]);
}

#[test]
fn a_file_of_a_described_form_is_sent_as_one() {
    let text = "
openapi: 3.0.0
servers: [{ url: http://a.test }]
paths:
  /:
    post:
      requestBody:
        content:
          multipart/form-data:
            schema:
              properties: { photo: { type: string, format: binary }, title: { type: string } }
";
    let made = imported("api.yml", text, &ImportOptions::default()).scenario;
    assert!(made.contains("file_name: photo") && made.contains("title: text"), "{made}");
}

#[test]
fn the_path_of_a_server_is_in_front_of_all_paths() {
    let text = "openapi: 3.0.0\nservers: [{ url: /api/v3/ }]\npaths: { /pets: { get: {} } }";
    let made = imported("api.yml", text, &ImportOptions::default());
    assert!(made.scenario.contains("get: /api/v3/pets") && !made.scenario.contains("host:"), "{}", made.scenario);
    assert!(made.notes[0].message.contains("-H names the server"), "{:?}", made.notes);
}

#[test]
fn what_postman_makes_anew_at_each_use_is_no_variable() {
    let text = r#"{ "info": { "name": "a" }, "variable": [ { "key": "once-key", "value": "k-{{$guid}}" } ],
        "item": [ { "name": "buy", "request": { "method": "POST", "url": "http://a.test/buy",
                    "header": [ { "key": "X-Once", "value": "{{once-key}}" } ] } } ] }"#;
    let made = imported("a.json", text, &ImportOptions::default()).scenario;
    assert!(made.contains("X-Once: \"k-{{ uuid() }}\"") && !made.contains("variables:"), "{made}");
}

#[test]
fn a_body_that_nests_deeper_than_a_scenario_may_is_sent_as_text() {
    let body = format!("{}1{}", "[".repeat(70), "]".repeat(70));
    let collection = format!(
        r#"{{ "info": {{}}, "item": [ {{ "name": "a", "request": {{ "method": "POST", "url": "http://a.test/",
             "body": {{ "mode": "raw", "raw": "{body}" }} }} }} ] }}"#
    );
    let recording = format!(
        r#"{{ "log": {{ "entries": [ {{ "request": {{ "method": "POST", "url": "http://a.test/", "headers": [],
             "postData": {{ "mimeType": "application/json", "text": "{body}" }} }}, "response": {{ "status": 200 }} }} ] }} }}"#
    );
    for (name, text) in [("a.json", collection), ("a.har", recording)] {
        let made = imported(name, &text, &ImportOptions::default()).scenario;
        assert!(made.contains(&format!("body: \"{body}\"")), "{made}");
    }
}

#[test]
fn json_in_a_text_is_sent_as_it_was_recorded_or_as_an_example_means_it() {
    let recording = r#"{ "log": { "entries": [ { "request": { "method": "POST", "url": "http://a.test/", "headers": [],
        "postData": { "mimeType": "application/json", "text": "\"[[1]]\"" } }, "response": { "status": 200 } } ] } }"#;
    let made = imported("a.har", recording, &ImportOptions::default()).scenario;
    assert!(made.contains("body: ") && made.contains("[[1]]"), "{made}");
    let description = r#"{ "openapi": "3.0.0", "servers": [ { "url": "http://a.test" } ], "paths": { "/": { "post":
        { "requestBody": { "content": { "application/json": { "example": "{\"id\": 7}" } } } } } } }"#;
    let made = imported("a.json", description, &ImportOptions::default()).scenario;
    assert!(made.contains("id: 7"), "{made}");
}

#[test]
fn requests_of_graphql_are_named_by_what_they_ask_for() {
    let text = r#"{ "log": { "entries": [ { "request": { "method": "POST", "url": "http://a.test/graphql", "headers": [],
        "postData": { "mimeType": "application/json", "text": "{\"operationName\": \"GetCart\", \"query\": \"{ a }\"}" } },
        "response": { "status": 200 } } ] } }"#;
    let made = imported("graphql.har", text, &ImportOptions::default()).scenario;
    assert!(made.contains("- post: /graphql\n") && made.contains("name: /graphql GetCart\n"), "{made}");
}

#[test]
fn a_description_of_swagger_2_is_as_good_as_one_of_openapi_3() {
    let text = r#"
swagger: "2.0"
host: shop.test
basePath: /v2
schemes: [wss, http]
consumes: [application/xml, application/json]
securityDefinitions: { login: { type: basic }, key: { type: apiKey, in: header, name: X-Key } }
security: [ { login: [] } ]
parameters: { Size: { name: size, in: query, type: integer, required: true, default: 20 } }
definitions: { Pet: { type: object, properties: { name: { type: string, example: Rex } } } }
paths:
  /pets/{id}:
    parameters: [ { name: id, in: path, type: integer, required: true } ]
    get: { operationId: list, security: [ { key: [] } ], parameters: [ { $ref: '#/parameters/Size' } ] }
    put: { operationId: change, parameters: [ { name: pet, in: body, schema: { $ref: '#/definitions/Pet' } } ] }
  /photos:
    post:
      operationId: send
      parameters: [ { name: photo, in: formData, type: file }, { name: title, in: formData, type: string, default: x } ]
  /login:
    post: { operationId: enter, parameters: [ { name: user, in: formData, type: string, enum: [ann] } ] }
"#;
    let made = imported("swagger.yml", text, &ImportOptions::default()).scenario;
    for line in [
        "host: http://shop.test/v2",
        "get: /pets/1",
        "size: \"20\"",
        "X-Key: \"{{ key }}\"",
        "username: \"{{ username }}\"",
        "name: Rex",
        "file_name: photo",
        "title: x",
        "user: ann",
    ] {
        assert!(made.contains(line), "{line} is missing in\n{made}");
    }
}

fn refused(text: &str) -> String {
    import("file", text, None, &ImportOptions::default()).expect_err("refused").to_string()
}

#[test]
fn what_is_broken_or_unknown_is_named_with_its_place() {
    for (text, said) in [
        ("{\n  \"log\": { \"entries\": [,] }\n}", "file:2:24: not valid JSON: expected value"),
        ("openapi: 3.0.0\npaths:\n\t/: {}\n", "file:3:2: not valid YAML"),
        ("{ \"swagger\": \"2.0\" }", "no operations under `paths`"),
        ("openapi: 3.0.0\npaths: { /a: { $ref: a.yml } }", "they are in other files"),
        ("{ \"_postman_variable_scope\": \"environment\" }", "export the collection instead"),
        ("{ \"collection\": { \"item\": [] } }", "what stands under `collection`"),
        ("{ \"log\": { \"entries\": [] } }", "none of the 0 entries"),
        ("{ \"openapi\": \"3.1.0\", \"paths\": {} }", "no operations"),
        ("{ \"info\": {}, \"item\": [] }", "no requests"),
        ("", "the file is empty"),
        ("[1, 2]", "neither a HAR"),
    ] {
        let message = refused(text);
        assert!(message.contains(said), "{text}: {message}");
    }
}

#[test]
fn wishes_bring_what_is_left_out_otherwise() {
    let text = text_of("shop.har");
    let plain = imported("shop.har", &text, &ImportOptions::default()).scenario;
    for hidden in ["hunter2", "4f9a1c77", "eyJhbGci", "app.css", "metrics.example/"] {
        assert!(!without_comments(&plain).contains(hidden), "{hidden} is in\n{plain}");
    }
    let wishes = ImportOptions { secrets: true, static_files: true, hosts: vec!["metrics.example".into()] };
    let all = imported("shop.har", &text, &wishes).scenario;
    for wished in ["password: hunter2", "4f9a1c77", "get: /static/app.css", "https://metrics.example/collect"] {
        assert!(all.contains(wished), "{wished} is missing in\n{all}");
    }
}

fn without_comments(scenario: &str) -> String {
    scenario.lines().filter(|line| !line.trim_start().starts_with('#')).collect::<Vec<_>>().join("\n")
}

#[test]
fn files_of_windows_are_as_good_as_others() {
    for name in ["shop.har", "pets.yml", "shop.postman_collection.json"] {
        let text = text_of(name);
        let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        let wide: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let expected = imported(name, &text, &ImportOptions::default());
        for bytes in [windows.into_bytes(), wide] {
            assert_eq!(imported(name, &decoded(bytes).expect("text"), &ImportOptions::default()), expected, "{name}");
        }
    }
}

#[test]
fn nothing_that_documents_hold_breaks_the_import() {
    // Each value of a sample becomes something else in turn: what is made of it is still a scenario, or nothing.
    let mut broken = BTreeMap::new();
    let mut keys = BTreeSet::new();
    for name in ["shop.har", "pets.yml", "shop.postman_collection.json"] {
        let text = text_of(name);
        let lines: Vec<&str> = text.lines().collect();
        for (place, line) in lines.iter().enumerate() {
            let Some((key, value)) = line.split_once(": ") else { continue };
            if value.trim_end().ends_with(['{', '[']) || !keys.insert((name, key.trim().to_owned())) {
                continue;
            }
            for other in ["null", "\"{{ x }} {% y\"", "\"\"", "[{}]"] {
                let value = value.trim_end();
                let comma = if value.ends_with(',') && !name.ends_with("yml") { "," } else { "" };
                let changed = format!("{key}: {other}{comma}");
                let mut lines = lines.clone();
                lines[place] = &changed;
                if let Ok(made) = import(name, &lines.join("\n"), None, &ImportOptions::default()) {
                    let source = Source { name: "made.yml", text: &made.scenario, format: Format::Yaml };
                    let problems = load(&source, functions).err().unwrap_or_default();
                    broken.extend(problems.into_iter().map(|problem| (problem.message, format!("{name}: {changed}"))));
                }
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}
