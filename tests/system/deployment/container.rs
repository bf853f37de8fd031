//! The image, and the parts of the reference architecture.

use std::fs;

use super::{members, sources};

/// There is no container engine where the tests run, so this holds what breaks such a file most often.
#[test]
fn the_image_is_made_from_what_exists_and_runs_without_privileges() {
    let text = fs::read_to_string(sources().join("Dockerfile")).unwrap();
    let instructions: Vec<&str> = text.lines().filter(|line| !line.starts_with('#')).collect();
    let has = |wanted: &str| instructions.iter().any(|line| line.starts_with(wanted));
    let required = format!("FROM rust:{}-", env!("CARGO_PKG_RUST_VERSION").trim_end_matches(".0"));
    assert!(has(&required), "the image builds with another Rust than {required}");
    assert!(has("USER 10001") && has(r#"ENTRYPOINT ["/usr/bin/tini", "-s", "--", "/usr/bin/akrida"]"#));
    // The last stage is what is built without a word about it.
    let last = |start: &str| instructions.iter().rev().find(|line| line.starts_with(start)).copied();
    assert_eq!((last("FROM "), last("USER ")), (Some("FROM runtime"), Some("USER 10001:10001")));
    // The ports that manifests written for Locust probe and scrape.
    assert!(has("ENV AKRIDA_METRICS_PORT=9090 AKRIDA_HEALTH_CHECK_PORT=8080") && has("EXPOSE 8089 5557 9090 8080"));
    let stages: Vec<&str> =
        instructions.iter().filter_map(|line| line.rsplit_once(" AS ")).map(|pair| pair.1).collect();
    for stage in instructions.iter().filter_map(|line| line.split_once("--from=")) {
        let name = stage.1.split(' ').next().unwrap();
        assert!(stages.contains(&name), "no stage named {name}");
    }
    let ignored = fs::read_to_string(sources().join(".dockerignore")).unwrap();
    let needed = ["Cargo.lock", "build.rs", "src", "ui"].map(|name| sources().join(name));
    for path in needed.into_iter().chain(members().into_iter().map(|member| member.directory)) {
        let is_ignored = ignored.lines().any(|line| !line.is_empty() && path.starts_with(sources().join(line)));
        assert!(path.exists() && !is_ignored, "{} is not there", path.display());
    }
}
