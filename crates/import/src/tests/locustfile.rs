use super::*;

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
