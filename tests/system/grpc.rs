//! gRPC against grpcio, the implementation of gRPC's own project.

mod extended {
    use std::io::{BufRead as _, BufReader};
    use std::path::{Path, PathBuf};
    use std::process::{Child, Command, Stdio};

    use tempfile::TempDir;

    use crate::support::akrida::{Akrida, Ended};
    use crate::support::certificates::make_certificates;
    use crate::support::cluster::Cluster;
    use crate::support::cluster::run::{Run, await_requests};
    use crate::support::target::Target;
    use crate::support::tinyproxy::{CREDENTIALS, Tinyproxy};

    const NEVER_MS: u32 = 1_000_000_000;

    fn sources() -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/system/grpc")
    }

    /// A running `grpc/server.py`.
    struct Grpcio {
        child: Child,
        directory: TempDir,
        url: String,
        tls_url: String,
    }

    impl Grpcio {
        /// It sends GOAWAY on connections of this age.
        fn start(connection_age_ms: u32) -> Self {
            let directory = tempfile::tempdir().expect("a directory");
            make_certificates(directory.path());
            let mut python = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("target/tools/grpcio/bin/python"));
            python
                .current_dir(sources())
                .args(["-B", "server.py"])
                .arg(directory.path())
                .arg(connection_age_ms.to_string());
            let started = python.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
            let mut child = started.expect("grpcio is missing: run scripts/install-test-tools.sh --full");
            let mut line = String::new();
            BufReader::new(child.stdout.take().expect("a pipe")).read_line(&mut line).expect("its ports");
            let (plain, secure) = line.trim().split_once(' ').expect("two ports");
            Self {
                child,
                directory,
                url: format!("http://127.0.0.1:{plain}"),
                tls_url: format!("https://localhost:{secure}"),
            }
        }

        /// The calls of methods whose paths begin so.
        fn calls(&self, prefix: &str) -> u64 {
            let log = std::fs::read_to_string(self.directory.path().join("calls.log")).expect("its log");
            log.lines().filter(|path| path.starts_with(prefix)).count() as u64
        }
    }

    impl Drop for Grpcio {
        fn drop(&mut self) {
            let _ = self.child.kill();
            let _ = self.child.wait();
        }
    }

    fn copy_protos(directory: &Path) {
        std::fs::create_dir(directory.join("probe")).expect("a directory");
        for file in ["probe/service.proto", "probe/types.proto"] {
            std::fs::copy(sources().join(file), directory.join(file)).expect("copied");
        }
    }

    fn run(scenario: &str, arguments: &[&str]) -> Ended {
        let akrida = Akrida::with_scenario(scenario);
        copy_protos(akrida.directory());
        akrida.run(arguments)
    }

    /// Nine calls. `PROTO` stands for the key `proto`, or for nothing.
    const EVERY_KIND: &str = r#"
variables:
  sample: {
    small: -7, large: "-9007199254740993", unsigned: "18446744073709551615", ratio: 0.25, userName: "Žofie", raw: "AP8=",
    color: RED, numbers: [1, -1], orders: { a: { number: 0, text: "" } }, flag: false, at: "2026-01-02T03:04:05.500Z",
    took: 1.500s, extra: { k: [null, true, x] }, wrapped: 0, any: { "@type": type.googleapis.com/probe.Order, number: 3, text: t } }
users:
  Prober:
    headers: { Content-Type: application/json, x-expected-bin: "{{ sample | tojson | base64 }}" }
    tasks:
      all:
        - { grpc: probe.Probe/Compare, PROTO message: "{{ sample }}", timeout: 1h, extract: { raw: { header: x-raw-bin } },
            check: { json: { $: "{{ sample }}" }, header: { x-deadline: "1" } } }
        - { if: raw != 'AP8', then: [ fail: "binary metadata was {{ raw }}" ] }
        - { grpc: probe.Probe/Answer, PROTO message: { text: ab }, check: { regex: '"(ab){1000}"', header: { grpc-encoding: gzip } } }
        - { grpc: probe.Probe/Answer, PROTO message: { number: 5 }, check: { status: [NOT_FOUND, 6] } }
        - { grpc: probe.Probe/Count, PROTO message: { number: 300 }, check: { json: { "$[-1].number": 299 } } }
        - { grpc: probe.Probe/Count, PROTO max_replies: 3, check: { json: { "$[*].number": [0, 1, 2] } } }
        - { grpc: probe.Probe/Sum, PROTO message: { number: "{{ loop_index }}" }, rounds: 100, check: { json: { $.number: 4950 } } }
        - { grpc: probe.Probe/Sum, PROTO messages: [], check: { json: { $.number: 0 } } }
        - { grpc: probe.Probe/Echo, PROTO message: { number: 1, text: "{{ 'x' * 100000 }}" }, rounds: 30, check: { json: { "$[29].number": 1 } } }
        - { grpc: probe.Probe/Echo, PROTO rounds: forever, interval: 1ms, max_replies: 5 }
        - stop_user
"#;

    #[test]
    fn every_kind_of_call_works_by_files_and_by_reflection_plain_over_tls_and_through_a_proxy() {
        let (server, proxy) = (Grpcio::start(NEVER_MS), Tinyproxy::start());
        let ca = server.directory.path().join("ca.pem");
        let through_proxy = format!("connection: {{ proxy: 'http://{CREDENTIALS}@{}' }}", proxy.address());
        for (round, (url, proto, connection)) in [
            (&server.url, "proto: probe/service.proto,", ""),
            (&server.tls_url, "", ""),
            (&server.url, "", through_proxy.as_str()),
        ]
        .into_iter()
        .enumerate()
        {
            let scenario = format!("{connection}{}", EVERY_KIND.replace("PROTO", proto));
            let ca = ca.to_str().expect("text");
            let ended = run(
                &scenario,
                &["-H", url, "--cacert", ca, "-u", "2", "-r", "100", "-t", "4s", "-s", "1m", "--processes", "1"],
            );
            assert_eq!((ended.code, ended.errors()), (Some(0), Vec::new()), "{url}: {}", ended.stderr);
            assert_eq!((ended.total("requests"), ended.total("http_exchanges")), (18, 18));
            assert_eq!(server.calls("/probe."), 18 * (round as u64 + 1));
            assert_eq!(server.calls("/grpc.reflection.v1alpha."), round as u64, "once in a run");
        }
        assert!(proxy.log().contains("CONNECT"), "{}", proxy.log());
    }

    #[test]
    fn statuses_deadlines_and_silent_streams_are_counted_failures() {
        let server = Grpcio::start(NEVER_MS);
        let scenario = "users: { A: { tasks: { t: [
            { grpc: probe.Probe/Answer, message: { number: 7, text: 'für 100 %' } },
            { grpc: probe.Probe/Hang, timeout: 1s }, { grpc: probe.Probe/Hang, for: 500ms }, stop_user ] } } }";
        let ended = run(scenario, &["-H", &server.url, "-u", "1", "-t", "2s", "-s", "1m"]);
        let mut errors: Vec<_> = ended.errors().into_iter().map(|(text, _)| text).collect();
        errors.sort();
        let deadline = "status was DEADLINE_EXCEEDED (timed out after 1s)";
        assert_eq!(errors, ["no reply within 500ms", deadline, "status was PERMISSION_DENIED (für 100 %)"]);
        assert_eq!((ended.total("http_exchanges"), server.calls("/probe.")), (3, 3));
    }

    #[test]
    fn counts_equal_the_servers_through_its_goaways_and_the_loss_of_the_leader() {
        let (server, target) = (Grpcio::start(300), Target::start(&[]));
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
        copy_protos(cluster.directory());
        let scenario = "users: { A: { wait_time: 20ms, tasks: { t: [ GET /,
            { grpc: 'URL/probe.Probe/Answer', proto: probe/service.proto },
            { grpc: 'URL/probe.Probe/Echo', messages: [ { number: 1 }, { number: 2 } ], check: { json: { '$[1].number': 2 } } } ] } } }";
        let arguments = ["-u", "8", "-r", "100", "-s", "1m"];
        let run =
            Run::start_by(&cluster.addresses(), &cluster, &target, &scenario.replace("URL", &server.url), &arguments);
        await_requests(&target, 200);
        let leader = cluster.leader();
        cluster.kill_master(leader);
        cluster.leader_other_than(Some(leader));
        await_requests(&target, 200);
        let ended = run.stop(&cluster);
        assert_eq!(ended.summary()["totals"]["failures"], 0, "{}", ended.text());
        assert_eq!(ended.exchanges(), target.received() + server.calls("/probe."), "{}", ended.text());
        assert_eq!(server.calls("/probe."), 2 * target.received());
    }
}
