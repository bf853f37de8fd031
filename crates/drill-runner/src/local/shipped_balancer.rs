//! The shipped configurations of Nginx and HAProxy, adapted to loopback and to one directory.

use std::path::Path;

pub use akrida_setup::balancer::BalancerKind;

/// The masters as they stand in the shipped files.
const SHIPPED_MASTERS: [&str; 3] = ["10.0.1.10:8089", "10.0.1.11:8089", "10.0.1.12:8089"];

/// The shipped file for these masters and ports. The directory has `server.pem`, `server.key`, and both in `both.pem`.
///
/// # Panics
/// If the shipped file no longer has a setting that is replaced.
#[must_use]
pub fn adapt(kind: BalancerKind, directory: &Path, masters: &[String; 3], [plain, tls, stats]: [u16; 3]) -> String {
    let root = directory.display();
    let settings = match kind {
        BalancerKind::Nginx => [
            ("listen 80;", format!("listen 127.0.0.1:{plain};")),
            ("listen 443 ssl http2;", format!("listen 127.0.0.1:{tls} ssl http2;")),
            ("listen 127.0.0.1:8404;", format!("listen 127.0.0.1:{stats};")),
            ("/etc/ssl/certs/locust.crt", format!("\"{root}/server.pem\"")),
            ("/etc/ssl/private/locust.key", format!("\"{root}/server.key\"")),
        ],
        BalancerKind::Haproxy => [
            ("bind :80\n", format!("bind 127.0.0.1:{plain}\n")),
            ("bind :443 ", format!("bind 127.0.0.1:{tls} ")),
            ("bind 127.0.0.1:8404", format!("bind 127.0.0.1:{stats}")),
            ("/etc/ssl/private/locust.pem", format!("\"{root}/both.pem\"")),
            ("/run/haproxy/admin.sock", format!("\"{root}/admin.sock\"")),
        ],
    };
    let masters = SHIPPED_MASTERS.into_iter().zip(masters.clone());
    masters.chain(settings).fold(kind.shipped().to_owned(), |text, (shipped, own)| {
        assert_eq!(text.matches(shipped).count(), 1, "{shipped} does not stand in the file once");
        text.replace(shipped, &own)
    })
}

/// HAProxy's configuration for a user who cannot become the user `haproxy`.
#[must_use]
pub fn without_haproxy_user(text: &str) -> String {
    text.replace("    user haproxy\n    group haproxy\n", "")
}

/// A main file of Nginx that includes `locust-lb.conf`, and writes only below its prefix. `settings` come first.
#[must_use]
pub fn write_nginx_main(settings: &str) -> String {
    let temporary =
        ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|name| format!("{name}_temp_path {name};"));
    format!(
        "{settings}\ndaemon off;\npid nginx.pid;\nevents {{ worker_connections 1024; }}\n\
         http {{ access_log access.log; {} include locust-lb.conf; }}\n",
        temporary.join(" ")
    )
}
