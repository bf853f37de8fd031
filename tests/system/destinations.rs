//! `--resolve` and Unix sockets against nginx, which sees the same of Akrida as of curl.

use std::process::Command;

use crate::support::akrida::{Akrida, Ended};
use crate::support::nginx::Nginx;

fn curl(url: &str, options: &[&str]) -> Result<String, Option<i32>> {
    let output =
        Command::new("curl").args(["-q", "-s", "--noproxy", "*", &format!("{url}/seen")]).args(options).output();
    let output = output.expect("curl starts");
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned()).ok_or(output.status.code())
}

/// Sends three requests as a debugged user, which prints the responses.
fn akrida(url: &str, connection: &str, options: &[&str]) -> Ended {
    let scenario = format!(
        "connection: {{ {connection} }}\nusers: {{ A: {{ tasks: {{ a: [ /seen, parallel: [ /seen, /seen ] ] }} }} }}"
    );
    Akrida::with_scenario(&scenario).run(&[&["--debug-user", "-H", url], options].concat())
}

fn assert_seen(ended: &Ended, seen: &str) {
    let responses = ended.stdout.matches(&format!("< {seen}\n")).count();
    assert_eq!((ended.code, responses), (Some(0), 3), "{seen}\n{}\n{}", ended.stdout, ended.stderr);
}

fn assert_refused(ended: &Ended, message: &str) {
    assert!(ended.code == Some(2) && ended.stderr.contains(message), "{:?} {}", ended.code, ended.stderr);
}

#[test]
fn resolve_changes_the_address_and_keeps_the_name_in_tls_and_host() {
    let mut nginx = Nginx::start();
    let (ca, port) = (nginx.ca_path().display().to_string(), nginx.tls_url().replace("https://127.0.0.1:", ""));
    let url = format!("https://shop.invalid:{port}");
    let entries = ["shop.invalid", "*"].map(|host| format!("{host}:{port}:127.0.0.1"));
    for entry in &entries {
        let options = ["--cacert", &ca, "--resolve", entry];
        let seen = curl(&url, &options).expect("curl gets a response");
        assert_eq!(seen, format!("shop.invalid/shop.invalid:{port}/127.0.0.1"));
        assert_seen(&akrida(&url, "", &options), &seen);
    }
    // The certificate is valid for the address, but not for this name.
    let (other, options) = (format!("https://other.invalid:{port}"), ["--cacert", &ca, "--resolve", &entries[1]]);
    assert_eq!(curl(&other, &options), Err(Some(60)));
    let ended = akrida(&other, "", &options);
    assert!(ended.code == Some(1) && ended.stdout.contains("TLS handshake failed"), "{}", ended.stdout);
    let allowing = |hosts| akrida(&url, "", &[&options[..], &["--allow-host", hosts]].concat());
    assert_refused(&allowing("shop.invalid"), &format!("host not allowed: 127.0.0.1:{port}; --allow-host must list"));
    assert_refused(&allowing("127.0.0.1"), "host not allowed: shop.invalid");
    assert_eq!(allowing("shop.invalid,127.0.0.1").code, Some(0));
    assert_eq!(nginx.log_lines().len(), 11);
}

#[test]
fn a_unix_socket_takes_the_place_of_the_server_of_the_url() {
    let mut nginx = Nginx::start();
    let ca = nginx.ca_path().display().to_string();
    for scheme in ["http", "https"] {
        let (url, path) = (format!("{scheme}://shop.invalid"), nginx.socket_path(scheme));
        let options = ["--cacert", &ca, "--unix-socket", &path];
        let seen = curl(&url, &options).expect("curl gets a response");
        assert!(seen.ends_with(&format!("/shop.invalid/unix:{path}")), "{seen}");
        assert_seen(&akrida(&url, "", &options), &seen);
        assert_seen(&akrida(&url, &format!("unix_socket: {path}, client: awc"), &options[..2]), &seen);
    }
    let (url, path) = ("http://shop.invalid", nginx.socket_path("http"));
    assert_refused(&akrida(url, "", &["--unix-socket", &ca]), "not a socket");
    let (key, restricted) = (format!("unix_socket: {}", nginx.socket_path("https")), ["--allow-host", "shop.invalid"]);
    assert_refused(&akrida(url, &key, &restricted), "Unix socket not allowed");
    let ended = akrida(url, &key, &[&restricted[..], &["--unix-socket", &path]].concat());
    assert_seen(&ended, &format!("/shop.invalid/unix:{path}"));
    assert_eq!(nginx.log_lines().len(), 17);
}
