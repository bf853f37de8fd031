//! Access to real masters: sessions, tokens and the audit while one is killed; and HTTPS.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use crate::support::certificates::make_certificates;
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http::{Reply, send};
use crate::support::tls_http::TlsClient;

const LOGIN: &str = "ann:a secret of ann";

fn masters() -> Cluster {
    Cluster::start(&Options { login: Some(LOGIN.to_owned()), ..Options::default() }, &[])
}

/// Asks a master as somebody.
fn ask(cluster: &Cluster, master: usize, method: &str, path: &str, who: (&str, &str), body: &Value) -> Reply {
    let headers = [who, ("content-type", "application/json")];
    send(&cluster.url(master), method, path, &headers, body.to_string().as_bytes()).expect("an answer")
}

#[test]
fn who_is_signed_in_stays_so_when_the_leader_is_killed() {
    let mut cluster = masters();
    let leader = cluster.leader();
    let [one, other] = [(leader + 1) % 3, (leader + 2) % 3];
    assert_eq!(send(&cluster.url(one), "GET", "/api/v1/runs", &[], b"").expect("an answer").status, 401);
    let login = json!({"user": "ann", "password": "a secret of ann"});
    let opened = ask(&cluster, one, "POST", "/api/v1/login", ("x-nobody", ""), &login);
    let cookie = opened.header("set-cookie").expect("a cookie").split(';').next().expect("a value").to_owned();
    let session = ("cookie", cookie.as_str());
    // Another master may not have applied it yet.
    assert_eq!(ask(&cluster, other, "GET", "/api/v1/runs", session, &Value::Null).status, 200);
    let wanted = json!({"name": "ci", "role": "viewer", "days": 1});
    let made = ask(&cluster, other, "POST", "/api/v1/tokens", session, &wanted);
    assert_eq!(made.status, 201, "{}", made.text());
    let token = made.json()["token"].as_str().expect("a token").to_owned();

    cluster.kill_master(leader);
    for master in [one, other] {
        let who = ask(&cluster, master, "GET", "/api/v1/session", session, &Value::Null).json();
        assert_eq!((&who["name"], &who["role"]), (&"ann".into(), &"operator".into()));
        assert_eq!(ask(&cluster, master, "GET", "/api/v1/runs", session, &Value::Null).status, 200, "it is held");
    }

    let runs = |token: &str| {
        let mut command = cluster.command(&["runs", "list", "--masters", &cluster.addresses()]);
        command.env_remove("AKRIDA_WEB_AUTH").env("AKRIDA_TOKEN", token).output().expect("the program starts")
    };
    assert!(runs(&token).status.success());
    let refused = runs("akrida_wrong");
    assert!(!refused.status.success());
    assert!(String::from_utf8_lossy(&refused.stderr).contains("is invalid or has expired"), "{refused:?}");

    let audit = ask(&cluster, one, "GET", "/api/v1/audit", session, &Value::Null).json();
    let told = audit
        .as_array()
        .expect("a list")
        .iter()
        .map(|done| format!("{} {} {}", done["who"], done["what"], done["detail"]));
    assert_eq!(told.collect::<Vec<_>>(), [r#""ann" "make token" "ci""#, r#""ann" "sign in" """#]);
    assert_eq!(audit[0]["from"], "127.0.0.1");
    assert!(!audit.to_string().contains("secret") && !cluster.logs().contains("a secret of ann"));

    assert_eq!(ask(&cluster, one, "POST", "/api/v1/logout", session, &Value::Null).status, 204);
    // Another master hears of it a moment later.
    cluster.await_that("the end of the session on the other master", || {
        (ask(&cluster, other, "GET", "/api/v1/session", session, &Value::Null).status == 401).then_some(())
    });
    cluster.agreed_state();
}

#[test]
fn without_a_quorum_a_password_opens_a_read_only_session_on_every_survivor() {
    let options = Options { masters: 5, login: Some(LOGIN.to_owned()), ..Options::default() };
    let mut cluster = Cluster::start(&options, &[]);
    let sign_in = |cluster: &Cluster, master, password: &str| {
        let login = json!({"user": "ann", "password": password});
        ask(cluster, master, "POST", "/api/v1/login", ("x-nobody", ""), &login)
    };
    assert_eq!(sign_in(&cluster, 3, "a secret of ann").json()["role"], "operator");
    cluster.agreed_state();
    (0..3).for_each(|master| cluster.kill_master(master));
    for master in [3, 4] {
        cluster.await_that("the outage", || {
            cluster.try_get(master, "/api/v1/runs")?.text().contains("no quorum").then_some(())
        });
    }

    let opened = sign_in(&cluster, 3, "a secret of ann");
    assert_eq!(opened.json(), json!({"name": "ann", "role": "viewer", "may_sign_out": true, "is_read_only": true}));
    let cookie = opened.header("set-cookie").expect("a cookie").split(';').next().expect("a value").to_owned();
    let session = ("cookie", cookie.as_str());
    let status = ask(&cluster, 4, "GET", "/api/v1/cluster", session, &Value::Null).json();
    let reachable: Vec<_> = (0..5).map(|master| &status["members"][master]["is_reachable"]).collect();
    assert_eq!(reachable, [false, false, false, true, true], "{status}");
    let last = status["elections"].as_array().and_then(|elections| elections.last()).expect("an election");
    let unseen_ms = status["clock_unix_ms"].as_u64().unwrap() - last["last_seen_unix_ms"].as_u64().unwrap();
    assert!(unseen_ms >= 4_000, "the outage is credited to no leader: {status}");
    for (method, path) in [("POST", "/stop"), ("POST", "/api/v1/faults"), ("GET", "/api/v1/cluster/snapshot")] {
        assert_eq!(ask(&cluster, 4, method, path, session, &json!({})).status, 403, "{path}");
    }
    assert_eq!(ask(&cluster, 4, "POST", "/api/v1/logout", session, &json!({})).status, 204);
    let stale = [("cookie", "akrida_session=ended.long-ago"), ("accept", "text/html")];
    let page = send(&cluster.url(4), "GET", "/", &stale, b"").expect("an answer");
    assert_eq!(page.header("location"), cfg!(feature = "ui").then_some("login"));

    let shown = cluster.command(&["cluster", "status", "--masters", &cluster.addresses()]).output().expect("it starts");
    let shown = String::from_utf8_lossy(&shown.stdout);
    assert!(shown.contains("Quorum lost: 2 of 5 masters reachable, 3 needed"), "{shown}");
    assert!(shown.contains("master-1  unreachable"), "{shown}");

    let mut refusals = std::iter::repeat_with(|| sign_in(&cluster, 3, "wrong").status).take(100);
    assert_eq!((refusals.next(), refusals.find(|status| *status != 401)), (Some(401), Some(429)));

    cluster.start_master(0);
    cluster.await_that("the end of the read-only session", || {
        (ask(&cluster, 4, "GET", "/api/v1/session", session, &Value::Null).status == 401).then_some(())
    });
}

#[test]
fn the_log_says_where_programs_come_from_that_are_not_let_in() {
    let options = Options { masters: 1, login: Some(LOGIN.to_owned()), ..Options::default() };
    let cluster = Cluster::start(&options, &[]);
    let old_password = format!("Basic {}", BASE64_STANDARD.encode("ann:an old password"));
    for credential in [old_password.as_str(), "Bearer akrida_revoked", "Bearer akrida_revoked"] {
        let refused = ask(&cluster, 0, "GET", "/api/v1/runs", ("authorization", credential), &Value::Null);
        assert_eq!(refused.status, 401);
    }
    let log = cluster.master_log(0);
    for said in ["who=ann from=127.0.0.1 why=\"wrong\"", "who=(a token) from=127.0.0.1 why=\"ended_or_none\""] {
        assert_eq!(log.matches(said).count(), 1, "{said}: {log}");
    }
    assert!(!log.contains("an old password") && !log.contains("akrida_revoked"), "{log}");
}

#[test]
fn masters_speak_https_with_browsers_programs_and_each_other() {
    let certificates = tempfile::tempdir().expect("a folder");
    make_certificates(certificates.path());
    let https = Some(certificates.path().to_owned());
    let cluster = Cluster::start(&Options { https, login: Some(LOGIN.to_owned()), ..Options::default() }, &[]);
    let follower = (cluster.leader() + 1) % 3;
    let port = cluster.url(follower).rsplit(':').next().expect("a port").to_owned();

    // A follower asks the leader for this.
    let mut curl = std::process::Command::new("curl");
    curl.args(["-sSi", "--cacert"]).arg(certificates.path().join("ca.pem")).args(["-u", LOGIN]);
    let told = curl.arg(format!("https://localhost:{port}/api/v1/runs")).output().expect("curl");
    let told = String::from_utf8_lossy(&told.stdout).to_lowercase();
    assert!(told.starts_with("http/1.1 200") && told.ends_with("[]"), "{told}");
    assert!(told.contains("strict-transport-security: max-age="), "{told}");

    let status = |ca: &str, addresses: &str| {
        let mut command = cluster.command(&["cluster", "status", "--masters", addresses]);
        let output = command.env("AKRIDA_MASTERS_CA", certificates.path().join(ca)).output().expect("it starts");
        (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    assert_eq!(status("ca.pem", &cluster.addresses()).0, Some(0));
    assert_eq!(status("no.pem", &cluster.addresses()).0, Some(2));
    let (code, said) = status("ca.pem", &cluster.addresses().replace("https://", ""));
    assert!(code != Some(0) && said.contains("put https:// before its address"), "{said}");
    let others = tempfile::tempdir().expect("a folder");
    make_certificates(others.path());
    let (code, said) = status(others.path().join("ca.pem").to_str().expect("text"), &cluster.addresses());
    assert!(code == Some(1) && said.contains("--masters-ca"), "whom to trust does not change by waiting: {said}");
    let plain = send(&cluster.url(follower), "GET", "/charts", &[], b"").expect("an answer");
    assert_eq!((plain.status, plain.header("location")), (307, Some("https://localhost/charts")));

    // Another authority, and so another certificate, for this master alone: the leader still has the old one.
    make_certificates(certificates.path());
    let client = TlsClient::new(port.parse().expect("a port"), &certificates.path().join("ca.pem"));
    let ask = || client.send("GET", "/api/v1/session", &[], b"").ok();
    assert!(ask().is_none(), "the certificate is that of before");
    cluster.hang_up_master(follower);
    assert_eq!(cluster.await_that("the new certificate", ask).status, 401);
    assert_eq!(ask_for_runs(&client).status, 200);
}

/// What only the leader knows.
fn ask_for_runs(client: &TlsClient) -> Reply {
    let login = format!("Basic {}", BASE64_STANDARD.encode(LOGIN));
    client.send("GET", "/api/v1/runs", &[("authorization", &login)], b"").expect("an answer")
}
