//! Single sign-on at a real provider, behind the shipped balancers.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use crate::support::cluster::free_ports;
use crate::support::waiting::listens;
use crate::system::ui::*;

struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Masters that trust a provider, and the balancer at which people reach them.
fn start(kind: Kind) -> (Site, Balancer, Process) {
    let ports = free_ports(4);
    let (port, login_url) = (ports[3], format!("https://127.0.0.1:{}/login", ports[1]));
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut node = Command::new("node");
    node.arg(root.join("tests/system/ui/extended/provider.mjs")).arg(root.join("target/tools/oidc-provider"));
    let mut provider = Process(node.args([&port.to_string(), &login_url]).stdin(Stdio::null()).spawn().expect("node"));
    assert!(listens(&mut provider.0, port), "the provider does not start");
    let web = format!(
        "oidc: {{ issuer: 'http://localhost:{port}', client_id: akrida, client_secret: 'a secret: with+signs', \
         redirect_url: '{login_url}', scopes: [email, groups], roles: {{ operator: sre, viewer: staff }} }}"
    );
    let (people, login) = ("{ name: root, password: of-root }".to_owned(), Some("root:of-root".to_owned()));
    let site = Site::start_as(&[], Options { web, people, login, ..Options::default() });
    let is_raised = |status: &Value| status["cluster_version"].as_u64() >= Some(7);
    site.cluster.await_that("cluster version 7", || site.cluster.status().filter(is_raised));
    let masters = [0, 1, 2].map(|master| site.cluster.address(master));
    let balancer = Balancer::start_on(kind, &masters, || [ports[0], ports[1], ports[2]]);
    (site, balancer, provider)
}

fn go_to_provider(browser: &Browser, person: &str) {
    browser.press("Use single sign-on");
    browser.fill("[name=person]", person);
}

fn a_person_signs_in_although_the_leader_is_killed_meanwhile(kind: Kind) {
    let (mut site, balancer, _provider) = start(kind);
    let browser = Browser::open(&format!("{}/#statistics", balancer.tls_url()));
    go_to_provider(&browser, "ann");
    let leader = site.cluster.leader();
    site.cluster.kill_master(leader);
    browser.press("Continue");
    browser.await_that("location.hash === '#statistics' && document.querySelector('.start') !== null");
    start_run(&browser, 2);
    let read = |path: &str| site.cluster.try_get((leader + 1) % 3, path).expect("an answer").json();
    assert_eq!(read("/api/v1/runs")[0]["owner"], "sso:ann@shop.test");
    let audit = read("/api/v1/audit");
    let of_ann = audit.as_array().expect("a list").iter().filter(|one| one["who"] == "sso:ann@shop.test");
    let actions = Vec::from_iter(of_ann.map(|one| one["what"].as_str().expect("a text")));
    assert_eq!(actions.last(), Some(&"sign in with single sign-on"), "{audit}");
    assert_eq!(actions.len(), 2, "{audit}");
}

#[test]
fn a_person_signs_in_behind_nginx_although_the_leader_is_killed_meanwhile() {
    a_person_signs_in_although_the_leader_is_killed_meanwhile(Kind::Nginx);
}

#[test]
fn a_person_signs_in_behind_haproxy_although_the_leader_is_killed_meanwhile() {
    a_person_signs_in_although_the_leader_is_killed_meanwhile(Kind::Haproxy);
}

#[test]
fn a_person_without_a_role_is_told_why_and_a_password_works_without_the_provider() {
    let (_site, balancer, provider) = start(Kind::Nginx);
    let browser = Browser::open(&format!("{}/#workers", balancer.tls_url()));
    let shows = |text: &str| format!("document.querySelector('[role=alert]')?.innerText.includes('{text}') === true");
    go_to_provider(&browser, "eve");
    // A later attempt, as in another tab, leaves this one valid.
    let first = browser.value("location.href");
    browser.go_to(&balancer.tls_url());
    go_to_provider(&browser, "ann");
    browser.go_to(first.as_str().expect("an address"));
    browser.fill("[name=person]", "eve");
    browser.press("Continue");
    browser.await_that(&shows("sso:eve@shop.test has no role here"));
    assert_eq!(browser.value("location.search.includes('code')"), false);
    drop(provider);
    browser.press("Use single sign-on");
    browser.await_that(&shows("the identity provider is unavailable"));
    sign_in(&browser, "root", "of-root");
    browser.await_that("[...document.querySelectorAll('nav [aria-current]')].at(-1)?.firstChild.data === 'Workers'");
}

#[test]
fn a_command_line_is_confirmed_behind_nginx_although_the_leader_is_killed_meanwhile() {
    let (mut site, balancer, _provider) = start(Kind::Nginx);
    let home = tempfile::tempdir().expect("a directory");
    let masters = [0, 1, 2].map(|master| site.cluster.address(master)).join(",");
    let akrida = |command: &str| {
        let mut akrida = Command::new(env!("CARGO_BIN_EXE_akrida"));
        akrida.env_clear().env("HOME", home.path()).args([command, "--masters", &masters]).stdin(Stdio::null());
        akrida
    };
    let mut login = Process(akrida("login").stderr(Stdio::piped()).spawn().expect("akrida"));
    let mut lines = BufReader::new(login.0.stderr.take().expect("a pipe")).lines().map_while(Result::ok);
    let page = lines.find(|line| line.contains("#device")).expect("a link");
    assert!(page.trim().starts_with(&balancer.tls_url()), "{page}");

    let browser = Browser::open(page.trim());
    go_to_provider(&browser, "ann");
    browser.press("Continue");
    browser.await_that("document.querySelector('main')?.innerText.includes('sso:ann@shop.test (operator)') === true");
    assert!(browser.text("main").contains("127.0.0.1") && !akrida("whoami").output().expect("akrida").status.success());
    site.cluster.kill_master(site.cluster.leader());
    site.cluster.leader();
    browser.press("Confirm");
    browser.await_that("document.querySelector('main').innerText.includes('is signed in')");
    assert!(login.0.wait().expect("it ends").success());
    assert_eq!(akrida("whoami").output().expect("akrida").stdout, b"sso:ann@shop.test (operator)\n");

    browser.go_to(&format!("{}/#access", balancer.tls_url()));
    browser.await_that("document.querySelector('[aria-label=People]')?.innerText.includes('groups: sre') === true");
}
