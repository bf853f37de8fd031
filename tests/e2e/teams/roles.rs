//! The role `tester` against every route.

use serde_json::{Value, json};
use tungstenite::client::IntoClientRequest;

use super::{await_idle, basic, request, shared_cluster};
use crate::support::raw_http::{Reply, send};
use crate::support::target::Target;

/// The routes that the OpenAPI document does not have.
const LOCUST_READS: &str = "/stats/requests /stats/requests/csv /stats/requests_full_history/csv /stats/failures/csv \
    /exceptions /exceptions/csv /tasks /stats/report /worker-count /logs /metrics /custom-route";
const LOCUST_CHANGES: [(&str, &str); 7] = [
    ("POST", "/swarm"),
    ("POST", "/stop"),
    ("GET", "/stop"),
    ("POST", "/stats/reset"),
    ("GET", "/stats/reset"),
    ("POST", "/user"),
    ("POST", "/custom-route"),
];

/// Changes that a tester may make whoever owns the active run.
const OPEN_TO_TESTERS: &str = "/schedules /schedules/pause /schedules/resume /schedules/delete \
    /runs /runs/{id}/again /scenarios/start /scenario/check /scenario/try /scenario/import \
    /chunks/lacking /chunks/{hash} /swarm";

/// Changes that a tester may make only to what they own.
const FOR_OWNERS: &str = "/runs/{id}/delete \
    /runs/{id}/stop /runs/{id}/edit /runs/{id}/reset /runs/{id}/describe /runs/{id}/host \
    /runs/{id}/pin /runs/{id}/unpin /scenarios /scenarios/delete /stop /stats/reset /queue/{id}/cancel /queue/{id}/renew";

/// Reads that are for operators.
const SECRET_READS: &str =
    "/cluster/snapshot /cluster/digest /cluster/config /cluster/tokens /people /sessions /audit /chunks/{hash}";

fn lists(routes: &str, path: &str) -> bool {
    routes.split_whitespace().any(|route| route == path.trim_start_matches("/api/v1"))
}

/// The word of a 403, or "" for a request that was admitted.
fn refusal(reply: &Reply) -> String {
    assert_ne!(reply.status, 401, "{}", reply.text());
    if reply.status == 403 { reply.json()["error"].as_str().unwrap().to_owned() } else { String::new() }
}

#[test]
fn a_tester_starts_runs_and_changes_only_their_own() {
    let (target, cluster) = (Target::start(&[]), shared_cluster(1));
    let url = cluster.url(0);
    let post = |who: &str, path: &str, body: &Value| request(&url, who, ("POST", path), body);
    let get = |who: &str, path: &str| request(&url, who, ("GET", path), &Value::Null).json();
    let text = format!("host: {}\nusers: {{ A: {{ wait_time: 1s, tasks: {{ t: / }} }} }}", target.url());
    let token = post("root", "/api/v1/tokens", &json!({"name": "ci", "role": "tester"})).json();
    let bearer = format!("Bearer {}", token["token"].as_str().unwrap());
    let session = send(&url, "GET", "/api/v1/session", &[("authorization", &bearer)], b"").unwrap().json();
    assert_eq!(
        (&session["role"], &get("root", "/api/v1/tokens")[0]["restricted_to"]),
        (&json!("tester"), &json!("tester"))
    );

    for name in ["a/b", "<b>shop</b>", ""] {
        let refused = post("ann", "/api/v1/scenarios", &json!({"name": name, "text": text}));
        assert_eq!((refused.status, &refused.json()["error"]), (400, &json!("bad_name")), "{name}");
    }
    assert_eq!(post("ann", "/api/v1/scenarios", &json!({"name": "shop", "text": text})).status, 200);
    let start = |body: Value| post("ann", "/api/v1/scenarios/start", &body).json()["run"].as_str().unwrap().to_owned();
    let run = start(json!({"name": "shop"}));
    let queued = start(json!({"name": "shop", "wait_for_turn_ms": 600_000, "detach": true}));
    cluster.await_that("a request", || (target.received() > 0).then_some(()));
    assert_eq!(get("eve", "/api/v1/queue")[0]["owner"], "ann");
    let texts = ["eve", "bob"].map(|who| get(who, "/api/v1/scenarios/show?name=shop")["outline"]["text"].clone());
    assert_eq!(texts, [Value::Null, json!(text)]);

    let document = get("eve", "/api/v1/openapi.json");
    let described = document["paths"].as_object().unwrap().iter().flat_map(|(path, methods)| {
        methods.as_object().unwrap().keys().map(move |method| (method.to_uppercase(), path.as_str()))
    });
    let of_locust = LOCUST_READS.split_whitespace().map(|path| ("GET", path)).chain(LOCUST_CHANGES);
    let body = json!({"name": "shop", "text": text, "users": 2, "spawn_rate_per_s": 1, "label": "x", "chunks": []});
    for (method, path) in described.chain(of_locust.map(|(method, path)| (method.to_owned(), path))) {
        let is_read = method == "GET" && !["/stop", "/stats/reset"].contains(&path) && !path.ends_with("/host");
        let expected = match is_read {
            _ if lists(
                "/login /login/sso /login/sso/finish /login/device /logout /cluster/join /cluster/renew",
                path,
            ) =>
            {
                continue;
            }
            _ if lists("/tokens /tokens/revoke /login/device/show /login/device/confirm", path) => continue,
            true if lists(SECRET_READS, path) => ["role", "role"],
            true if lists("/scenario/try/{id}", path) => ["", "role"],
            true => ["", ""],
            false if lists(OPEN_TO_TESTERS, path) => ["", "role"],
            false if lists(FOR_OWNERS, path) => ["not_owner", "role"],
            false => ["role", "role"],
        };
        let id = if path.starts_with("/api/v1/queue") { &queued } else { &run };
        let real = path.replace("{id}", id).replace("{name}", "stats.csv").replace("{hash}", &"0".repeat(64));
        let refusals = ["bob", "eve"].map(|who| refusal(&request(&url, who, (&method, &real), &body)));
        assert_eq!(refusals, expected, "{method} {path}");
    }
    assert_eq!(get("bob", "/api/v1/tokens"), json!([]), "only their own");
    let form = [("authorization", &*basic("bob")), ("content-type", "application/x-www-form-urlencoded")];
    let swarmed = send(&url, "POST", "/swarm", &form, b"user_count=9&spawn_rate=9").unwrap().json();
    assert!(swarmed["success"] == false && swarmed["message"].to_string().contains("belongs to ann"), "{swarmed}");
    assert_eq!(refusal(&post("bob", &format!("/api/v1/runs/{queued}/stop"), &body)), "not_owner");
    for (who, path) in [("bob", "feed".to_owned()), ("ann", format!("runs/{run}/host"))] {
        let mut socket = format!("{}/api/v1/{path}", url.replace("http", "ws")).into_client_request().unwrap();
        socket.headers_mut().insert("authorization", basic(who).parse().unwrap());
        assert!(tungstenite::connect(socket).is_ok(), "{path}");
    }

    // Nothing of that has disturbed ann's runs or her scenario, which the queued run holds on to.
    let deleted = post("ann", "/api/v1/scenarios/delete", &body);
    assert_eq!((deleted.status, &deleted.json()["error"]), (409, &json!("scenario_is_queued")));
    let now = &get("eve", &format!("/api/v1/runs/{run}"))["run"];
    assert_eq!((&now["target_users"], &now["profile"], &now["stop_reason"]), (&json!(1), &Value::Null, &Value::Null));
    for change in ["edit", "reset", "describe"] {
        assert_eq!(post("ann", &format!("/api/v1/runs/{run}/{change}"), &body).status, 200, "{change}");
    }
    assert_eq!(post("root", &format!("/api/v1/queue/{queued}/cancel"), &body).status, 200);
    assert_eq!(post("ann", "/stop", &body).json()["success"], true);
    await_idle(&cluster);
    let audit = get("root", "/api/v1/audit");
    assert_eq!([&audit[0]["detail"], &audit[1]["detail"]], [&run, &format!("{queued}, owned by ann")], "{audit}");
    assert_eq!(post("ann", "/api/v1/scenarios/delete", &body).status, 200);
}
