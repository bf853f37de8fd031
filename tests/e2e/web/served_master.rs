//! The real web server in front of a fake master.

use std::net::TcpListener;
use std::sync::Arc;
use std::time::{Duration, Instant};

use akrida::api::RunParams;
use akrida::config::credentials::WebUser;
use akrida::web::{ClusterHandle, Renderers, WebServer, WebSetup, start};
use akrida_state::command::WorkerPolicy;
use akrida_web::{AccessControl, AccessPolicy, AccessSettings, CustomRoutes};
use serde_json::json;

use super::fake_master::FakeMaster;
use crate::support::raw_http::{self, Reply};

/// A stand-in with an open web port.
pub(crate) struct Master {
    pub(crate) fake: FakeMaster,
    pub(crate) url: String,
    pub(crate) port: u16,
    _server: WebServer,
}

impl Master {
    /// A master with a worker, without a leader, that holds requests for this long.
    pub(crate) fn start(name: &'static str, hold: Duration) -> Self {
        Self::start_with("", name, hold, &[])
    }

    /// The same, which lets only these in.
    pub(crate) fn asking(name: &'static str, users: &[WebUser]) -> Self {
        Self::start_with("", name, Duration::from_secs(5), users)
    }

    /// A leader that lets only these in, and serves everything also below this path.
    pub(crate) fn leading_below_asking(base_path: &str, users: &[WebUser]) -> Self {
        let master = Self::start_with(base_path, "leader", Duration::from_secs(5), users);
        master.fake.leads();
        master
    }

    /// A leader that serves everything also below this path.
    pub(crate) fn leading_below(base_path: &str) -> Self {
        let master = Self::start_with(base_path, "leader", Duration::from_secs(5), &[]);
        master.fake.leads();
        master
    }

    fn start_with(base_path: &str, name: &'static str, hold: Duration, users: &[WebUser]) -> Self {
        Self::start_waiting(base_path, name, hold, Duration::ZERO, users, None)
    }

    /// A master without a leader that lets only these in, and has custom routes.
    pub(crate) fn with_routes(name: &'static str, users: &[WebUser], routes: CustomRoutes) -> Self {
        Self::start_waiting("", name, Duration::from_secs(5), Duration::ZERO, users, Some(routes))
    }

    /// A leader whose `/stop` waits for this long until somebody ends the run.
    pub(crate) fn awaiting_ends(end_wait: Duration) -> Self {
        let master = Self::start_waiting("", "leader", Duration::from_secs(5), end_wait, &[], None);
        master.fake.leads();
        master
    }

    fn start_waiting(
        base_path: &str,
        name: &'static str,
        hold: Duration,
        end_wait: Duration,
        users: &[WebUser],
        custom_routes: Option<CustomRoutes>,
    ) -> Self {
        let fake = FakeMaster::new(name);
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (slow, outline) = (fake.clone(), akrida::compose::web_parts::outline_scenario());
        let setup = WebSetup {
            name: name.into(),
            cluster: ClusterHandle::new(fake.clone()),
            custom_routes,
            build_spec: akrida::compose::web_parts::build_spec(WorkerPolicy::default()),
            renderers: Renderers {
                observed: |_| json!([]),
                summary: |view| json!({"id": view.run.id.to_string()}),
                stats_requests: |view, _| json!({"state": view.map_or("ready", |view| view.status.as_str())}),
                live_run: |view| json!({"run": {"id": view.run.id.to_string()}}),
                series: |points| points.iter().map(|point| point.second).collect(),
                latencies: |_, endpoint| json!({"endpoint": endpoint.map(|(method, name)| [method, name])}),
                samples: |_, filter| json!(filter),
                comparison: |base, new, tolerance| json!([base.run.id.to_string(), new.run.id.to_string(), tolerance]),
                locust_page: |page| json!({"show_userclass_picker": page.has_class_picker}),
            },
            outline_scenario: Arc::new(move |bundle| {
                let takes = slow.behind().outline_takes;
                std::thread::sleep(takes);
                outline(bundle)
            }),
            load: RunParams {
                users: 5,
                stop_timeout: Duration::from_millis(250),
                thresholds: vec!["p95 < 300ms".to_owned()],
                ..RunParams::default()
            },
            has_class_picker: true,
            front_end: None,
            make_document: akrida::compose::web_parts::make_document(),
            recent_log: || vec!["ERROR it burns".to_owned(), "a line".to_owned()],
            metrics: Arc::new(|| Box::pin(async { b"a_metric 1\n".to_vec() })),
            access: AccessControl::new(
                AccessPolicy::new(AccessSettings { users: users.to_vec(), ..AccessSettings::default() }).unwrap(),
            ),
            https: None,
            base_path: base_path.into(),
            hold,
            end_wait,
            ready_grace: Duration::from_millis(1_000),
        };
        let server = start(listener, setup).unwrap();
        let port = server.address().port();
        Self { fake, url: format!("http://127.0.0.1:{port}"), port, _server: server }
    }

    /// A leader.
    pub(crate) fn leader() -> Self {
        let master = Self::start("leader", Duration::from_secs(5));
        master.fake.leads();
        master
    }

    pub(crate) fn post(&self, path: &str, headers: &[(&str, &str)], body: &[u8]) -> Reply {
        let mut all = vec![("content-type", "application/json")];
        all.extend_from_slice(headers);
        raw_http::send(&self.url, "POST", path, &all, body).unwrap()
    }

    /// Starts a run and returns its id.
    pub(crate) fn start_run(&self) -> String {
        let started = self.post("/api/v1/runs", &[], b"{}");
        assert_eq!(started.status, 201, "{}", started.text());
        started.json()["run"].as_str().unwrap().to_owned()
    }

    /// Waits until this master was given this order.
    pub(crate) fn wait_for(&self, order: &str) {
        let started = Instant::now();
        while !self.orders().iter().any(|given| given == order) {
            assert!(started.elapsed() < Duration::from_secs(60), "{order} was never given");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// The names of the orders that this master was given.
    pub(crate) fn orders(&self) -> Vec<String> {
        self.fake.behind().orders.iter().map(|(order, _)| order.clone()).collect()
    }
}
