//! A repeat has the specification of the run that it repeats, or is refused.

use std::time::Duration;

use akrida_api::{ClassRequest, OnLoss};
use akrida_kind::bundle_file::no_large_files;
use akrida_locust::python::custom_options::CustomOption;
use akrida_locust::python::outline::{Class, Outline, Task};
use akrida_model::bundle::{BundleKind, BundleSelection};
use akrida_state::command::WorkerPolicy;
use akrida_text::file_format::Format;
use serde_json::Value;

use super::*;
use crate::own_file::OwnFile;
use crate::run_spec;

const SECRET: &str = "hunter2";

fn bundle(kind: BundleKind, text: String, (file, content): (&str, &str)) -> Arc<Bundle> {
    Arc::new(Bundle {
        name: "shop".into(),
        kind,
        text: text.into(),
        files: [(file.into(), FileContent(content.as_bytes().into()))].into(),
        selection: BundleSelection::default(),
        large_files: BTreeMap::new(),
    })
}

fn scenario_file(password: &str) -> Arc<Bundle> {
    let text = "host: http://a\nvariables: { password: '${PASSWORD}' }\n\
                users: { A: { tasks: { t: '/{{ password }}' } }, B: { tasks: { t: / } } }";
    bundle(BundleKind::Scenario(Format::Yaml), text.to_owned(), ("${PASSWORD}", password))
}

fn locustfile(key: Value, has_master_side: bool) -> Arc<Bundle> {
    let tasks = vec![Task { name: "t".to_owned(), weight: 1, tasks: None }];
    let option = |name: &str, is_secret| CustomOption { name: name.to_owned(), is_secret, ..CustomOption::default() };
    let outline = Outline {
        classes: vec![Class {
            name: "A".to_owned(),
            weight: 1.0,
            fixed_count: 0,
            host: None,
            needs_host: false,
            tasks,
        }],
        arguments: key.as_str().map(|key| format!("--key={key}")).into_iter().collect(),
        options: [("key".to_owned(), key), ("region".to_owned(), "eu".into())].into(),
        own_options: vec![option("key", true), option("region", false)],
        has_master_side,
        ..Outline::default()
    };
    bundle(BundleKind::Locustfile, json!(outline).to_string(), ("l.py", "code"))
}

fn build(start: &StartRun) -> Result<RunSpec, String> {
    let spec = run_spec::from_request(start, &WorkerPolicy::default(), &no_large_files(), &OwnFile::default());
    spec.map_err(|error| format!("{error:#}"))
}

fn named(bundle: &Arc<Bundle>) -> StartRun {
    let basis =
        StartBasis { source: Source::Named("shop".into()), scenario: Some("shop".into()), ..StartBasis::default() };
    StartRun { bundle: Some(Arc::clone(bundle)), basis, ..StartRun::default() }
}

fn repeat(spec: &RunSpec, source: Option<&Arc<Bundle>>) -> Result<RunSpec, String> {
    let content = spec.bundle.as_deref().map(Content::from_bundle);
    let stored = format!("{:?} {content:?}", spec.provenance);
    assert!(!stored.contains(SECRET) && !stored.contains("\"${PASSWORD}\": "), "{stored}");
    let repeat = Repeat { spec: RunSpec { bundle: None, ..spec.clone() }, content, source: source.cloned() };
    build(&repeat.into_start(&Keyring::default()).map_err(|error| format!("{error:#}"))?)
}

#[test]
fn a_repeat_has_the_same_load_selection_and_policy() {
    let stored = scenario_file(SECRET);
    let params = RunParams {
        users: 7,
        spawn_rate_per_s: 0.1,
        run_time: Some(Duration::from_secs(90)),
        thresholds: vec!["p95 < 1s".to_owned()],
        profile: Some("nightly".to_owned()),
        ..RunParams::default()
    };
    let start = StartRun {
        params,
        host: Some("http://b".to_owned()),
        classes: vec![ClassRequest { name: "B".to_owned(), weight: Some(2.0), ..ClassRequest::default() }],
        select_tags: vec!["eu".to_owned()],
        on_loss: Some(OnLoss::Fail),
        workers: Some(2),
        ..named(&stored)
    };
    let spec = build(&start).unwrap();
    assert_eq!(repeat(&spec, Some(&stored)), Ok(spec));
}

#[test]
fn secrets_come_from_the_stored_scenario_as_it_is_now() {
    let spec = build(&named(&scenario_file(SECRET))).unwrap();
    let rotated = scenario_file("another");
    let again = repeat(&spec, Some(&rotated)).unwrap();
    assert_eq!((again.version(), again.bundle), (spec.version(), Some(rotated)));
    let refused = repeat(&spec, None).unwrap_err();
    assert!(refused.starts_with("its secrets are not stored: ${PASSWORD};"), "{refused}");
}

#[test]
fn credentials_of_a_request_are_not_replaced_by_stored_ones() {
    let mut stored = scenario_file("x");
    Arc::make_mut(&mut stored).selection.host = Some(format!("http://ann:{SECRET}@a"));
    let spec = build(&named(&stored)).unwrap();
    assert_eq!(repeat(&spec, Some(&stored)), Ok(spec));
    let spec = build(&StartRun { host: Some(format!("http://bob:{SECRET}@a")), ..named(&stored) }).unwrap();
    let refused = repeat(&spec, Some(&stored)).unwrap_err();
    assert!(refused.contains("the credentials for http://a"), "{refused}");
}

#[test]
fn a_locustfile_keeps_its_options_and_its_version_does_not_depend_on_them() {
    let options = BTreeMap::from([("region".to_owned(), vec!["us".to_owned()])]);
    for key in [Value::Null, SECRET.into()] {
        let stored = locustfile(key.clone(), false);
        let spec = build(&StartRun { options: options.clone(), ..named(&stored) }).unwrap();
        assert_eq!(spec.version(), Some(Content::from_bundle(&locustfile(Value::Null, false)).version()));
        assert_eq!(repeat(&spec, None).is_ok(), key.is_null());
        assert_eq!(repeat(&spec, Some(&stored)), Ok(spec));
    }
}

#[test]
fn master_side_code_that_ran_needs_a_host_again() {
    let start = named(&locustfile(Value::Null, true));
    assert!(repeat(&build(&start).unwrap(), None).is_ok(), "it had no host the first time");
    let hosted = build(&StartRun { hosts_master_side: true, ..start }).unwrap();
    let refused = repeat(&hosted, None).unwrap_err();
    assert!(refused.contains("no master can host its master-side code"), "{refused}");
}

#[test]
fn a_run_whose_version_is_unknown_or_gone_is_not_repeated() {
    let spec = build(&named(&scenario_file("x"))).unwrap();
    let reason = |spec: &RunSpec| {
        Repeat::new(spec, &ClusterState::default()).into_start(&Keyring::default()).unwrap_err().to_string()
    };
    assert!(reason(&spec).ends_with("of shop is no longer stored"), "{}", reason(&spec));
    assert!(reason(&RunSpec { provenance: None, ..spec }).contains("before all masters recorded versions"));
}

#[test]
fn master_side_code_that_nobody_runs_is_a_gap() {
    let gaps = |has_master_side, strict| {
        let mut start = StartRun { bundle: Some(locustfile(Value::Null, has_master_side)), ..StartRun::default() };
        start.params.strict = strict;
        let spec = run_spec::from_request(&start, &WorkerPolicy::default(), &no_large_files(), &OwnFile::default());
        spec.ok().map(|spec| {
            spec.notices.iter().filter(|notice| notice.code() == akrida_notice::Code::PartUnchecked).count()
        })
    };
    assert_eq!([gaps(false, true), gaps(true, false), gaps(true, true)], [Some(0), Some(1), None]);
}
