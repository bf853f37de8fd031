//! A start as clients and masters of 0.1.0 send, read and describe it.

use serde_json::{Value, json};

use crate::{OnLoss, RunParams, StartRun, Strategy, offer_load, openapi};

const DEFAULT_JSON: &str = concat!(
    r#"{"bundle":null,"text":null,"host":null,"classes":[],"users":1,"spawn_rate_per_s":1.0,"run_time_ms":null,"#,
    r#""stop_timeout_ms":0,"reset_stats":false,"profile":null,"thresholds":[],"select_tags":[],"on_loss":null,"#,
    r#""strategy":null,"options":{},"shape":null}"#,
);

const FULL_JSON: &str = concat!(
    r#"{"bundle":{"name":"a.py","kind":"Locustfile","text":"{}","files":{"a.py":[0,255]},"selection":{"classes":[],"#,
    r#""tags":[],"exclude_tags":[],"equal_weights":false,"host":null,"changes":[]},"large_files":{}},"text":"t","#,
    r#""host":"http://h","classes":[{"name":"A","weight":null,"fixed_count":2,"host":null,"tasks":null}],"users":300,"#,
    r#""spawn_rate_per_s":2.5,"run_time_ms":90000,"stop_timeout_ms":250,"reset_stats":true,"profile":"p","#,
    r#""thresholds":["p95 < 1s"],"select_tags":["eu"],"on_loss":"fail","strategy":"weighted","options":{"o":["1"]},"#,
    r#""shape":"S"}"#,
);

const FULL_MSGPACK: &[u8] = b"\xde\x00\x10\
    \xa6bundle\x86\xa4name\xa4a.py\xa4kind\xaaLocustfile\xa4text\xa2{}\xa5files\x81\xa4a.py\xc4\x02\x00\xff\
    \xa9selection\x86\xa7classes\x90\xa4tags\x90\xacexclude_tags\x90\xadequal_weights\xc2\xa4host\xc0\xa7changes\x90\
    \xablarge_files\x80\
    \xa4text\xa1t\xa4host\xa8http://h\
    \xa7classes\x91\x85\xa4name\xa1A\xa6weight\xc0\xabfixed_count\x02\xa4host\xc0\xa5tasks\xc0\
    \xa5users\xcd\x01\x2c\xb0spawn_rate_per_s\xcb\x40\x04\x00\x00\x00\x00\x00\x00\xabrun_time_ms\xce\x00\x01\x5f\x90\
    \xafstop_timeout_ms\xcc\xfa\xabreset_stats\xc3\xa7profile\xa1p\xaathresholds\x91\xa8p95 < 1s\
    \xabselect_tags\x91\xa2eu\xa7on_loss\xa4fail\xa8strategy\xa8weighted\xa7options\x81\xa1o\x91\xa11\xa5shape\xa1S";

fn from_json(text: &str) -> Result<StartRun, String> {
    serde_json::from_str(text).map_err(|error| error.to_string())
}

fn from_msgpack(bytes: &[u8]) -> Result<StartRun, String> {
    rmp_serde::from_slice(bytes).map_err(|error| error.to_string())
}

#[test]
fn json_is_written_as_released() {
    assert_eq!(serde_json::to_string(&StartRun::default()).unwrap(), DEFAULT_JSON);
    assert_eq!(serde_json::to_string(&from_json(FULL_JSON).unwrap()).unwrap(), FULL_JSON);
}

#[test]
fn msgpack_is_written_and_read_as_released() {
    let start = from_json(FULL_JSON).unwrap();
    let written = rmp_serde::to_vec_named(&start).unwrap();
    assert_eq!(written.escape_ascii().to_string(), FULL_MSGPACK.escape_ascii().to_string());
    assert_eq!(from_msgpack(FULL_MSGPACK), Ok(start));
}

#[test]
fn missing_keys_have_defaults_and_unknown_keys_are_skipped() {
    let deep = format!(r#"{{"later": {}{}}}"#, "[".repeat(200), "]".repeat(200));
    for text in ["{}", DEFAULT_JSON, r#"{"later": 1, "later": {"users": 2}, "params": 1e999}"#, &deep] {
        assert_eq!(from_json(text), Ok(StartRun::default()), "{text}");
    }
}

#[test]
fn the_longest_durations_are_not_cut() {
    let longest = json!({"run_time_ms": u64::MAX, "stop_timeout_ms": u64::MAX});
    let written = json!(from_json(&longest.to_string()).unwrap());
    assert_eq!([&written["run_time_ms"], &written["stop_timeout_ms"]], [u64::MAX; 2]);
}

#[test]
fn an_error_points_at_the_first_bad_value() {
    for (text, error) in [
        (r#"{"users":-1,"host":1}"#, "invalid value: integer `-1`, expected u64 at line 1 column 11"),
        (r#"{"host":1,"users":-1}"#, "invalid type: integer `1`, expected a string at line 1 column 9"),
        (r#"{"run_time_ms":"1m","x":1}"#, r#"invalid type: string "1m", expected u64 at line 1 column 19"#),
        (r#"{"stop_timeout_ms":null,"x":1}"#, "invalid type: null, expected u64 at line 1 column 23"),
        (r#"{"users":1,"users":2}"#, "duplicate field `users` at line 1 column 18"),
        (r#"{"host":null,"host":null}"#, "duplicate field `host` at line 1 column 19"),
        (r#"{"bundle":{},"users":1}"#, "missing field `name` at line 1 column 12"),
        ("null", "invalid type: null, expected struct StartRun at line 1 column 4"),
    ] {
        assert_eq!(from_json(text), Err(error.to_owned()), "{text}");
    }
    for (bytes, error) in [
        (&b"\x81\xa5users\xff"[..], "invalid value: integer `-1`, expected u64"),
        (b"\x81\xc3\x01", "invalid type: boolean `true`, expected field identifier"),
        (b"\x82\xa5users\x01\x04\x02", "duplicate field `users`"),
    ] {
        assert_eq!(from_msgpack(bytes), Err(error.to_owned()), "{}", bytes.escape_ascii());
    }
}

#[test]
fn msgpack_may_give_fields_by_position() {
    let expected = from_json(r#"{"host": "h", "users": 7}"#);
    for bytes in [
        &b"\x95\xc0\xc0\xa1h\x90\x07"[..],
        b"\x83\x02\xa1h\x04\x07\x63\xc0",
        b"\x83\xc4\x04host\xa1h\xc4\x05users\x07\xc4\x01\xff\xc0",
    ] {
        assert_eq!(from_msgpack(bytes), expected, "{}", bytes.escape_ascii());
    }
    let mut by_name: Value = serde_json::from_str(FULL_JSON).unwrap();
    by_name["bundle"] = Value::Null;
    let mut values: Vec<_> = by_name.as_object().unwrap().values().collect();
    assert_eq!(from_msgpack(&rmp_serde::to_vec(&values).unwrap()), from_json(&by_name.to_string()));
    values.push(&Value::Null);
    let error = "array had incorrect length, expected 16";
    assert_eq!(from_msgpack(&rmp_serde::to_vec(&values).unwrap()), Err(error.to_owned()));
}

#[test]
fn the_offered_load_has_the_released_keys() {
    let released = concat!(
        r#"{"users":1,"spawn_rate_per_s":1.0,"run_time_ms":null,"stop_timeout_ms":0,"reset_stats":false,"#,
        r#""thresholds":[]}"#,
    );
    let params = RunParams { profile: Some("nightly".to_owned()), ..RunParams::default() };
    assert_eq!(offer_load(&params).to_string(), released);
}

fn without_descriptions(mut schema: Value) -> Value {
    for property in schema["properties"].as_object_mut().unwrap().values_mut() {
        property.as_object_mut().unwrap().remove("description");
    }
    schema
}

#[test]
fn the_schema_is_one_object_with_the_released_properties() {
    let released: Value = serde_json::from_str(include_str!("released.schema.json")).unwrap();
    let schemas = &openapi::document()["components"]["schemas"];
    let mut schema = schemas["StartRun"].clone();
    schema["properties"].as_object_mut().unwrap().retain(|key, _| released["properties"].get(key).is_some());
    assert_eq!(without_descriptions(schema), without_descriptions(released));
    assert_eq!(schemas.get("RunParams"), None);
}

#[test]
fn a_start_needs_nothing_but_what_has_no_default() {
    let start: StartRun = serde_json::from_str("{}").expect("a start");
    assert_eq!((start.params.users, start.bundle), (1, None));
}

#[test]
fn a_start_says_how_workers_are_used_in_the_words_of_configuration_files() {
    let start: StartRun =
        serde_json::from_str(r#"{"on_loss": "continue", "strategy": "least_loaded"}"#).expect("a start");
    assert_eq!((start.on_loss, start.strategy), (Some(OnLoss::Continue), Some(Strategy::LeastLoaded)));
}
