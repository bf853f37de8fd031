use super::*;

#[test]
fn a_request_has_the_credentials_of_the_innermost_part_that_says_any() {
    let text = r#"{
        "info": { "name": "Shop" },
        "auth": { "type": "apikey", "apikey": { "key": "X-Key", "value": "{{key}}" } },
        "item": [
            { "name": "open", "request": { "auth": { "type": "noauth" }, "url": "http://a.test/open" } },
            { "name": "keyed", "request": "http://a.test/keyed" },
            {
                "name": "folder",
                "auth": { "type": "bearer", "bearer": { "token": "{{token}}" } },
                "item": [{ "name": "inner", "request": { "url": "http://a.test/inner" } }]
            }
        ]
    }"#;
    let made = imported("collection.json", text, &ImportOptions::default()).scenario;
    let (open, rest) = made.split_once("keyed:").expect("a task");
    let (keyed, inner) = rest.split_once("folder:").expect("another task");
    let (key, token) = ("X-Key: \"{{ key }}\"", "bearer: \"{{ token }}\"");
    let has = |part: &str| (part.contains(key), part.contains(token));
    assert_eq!([open, keyed, inner].map(has), [(false, false), (true, false), (false, true)]);
}

#[test]
fn each_password_that_is_left_out_has_a_variable_of_its_own() {
    let request = |url: &str, token: &str| {
        let auth = format!(r#"{{ "type": "bearer", "bearer": {{ "token": "{token}" }} }}"#);
        format!(r#"{{ "name": "{url}", "request": {{ "url": "http://a.test/{url}", "auth": {auth} }} }}"#)
    };
    let items = [request("a", "one"), request("b", "two"), request("c", "one")].join(",");
    let made =
        imported("collection.json", &format!(r#"{{ "info": {{}}, "item": [{items}] }}"#), &ImportOptions::default());
    let tokens = made.scenario.lines().filter_map(|line| line.trim().strip_prefix("bearer: "));
    assert_eq!(tokens.collect::<Vec<_>>(), [r#""{{ password }}""#, r#""{{ password_2 }}""#, r#""{{ password }}""#]);
}

#[test]
fn what_postman_makes_anew_at_each_use_is_no_variable() {
    let text = r#"{ "info": { "name": "a" }, "variable": [ { "key": "once-key", "value": "k-{{$guid}}" } ],
        "item": [ { "name": "buy", "request": { "method": "POST", "url": "http://a.test/buy",
                    "header": [ { "key": "X-Once", "value": "{{once-key}}" } ] } } ] }"#;
    let made = imported("a.json", text, &ImportOptions::default()).scenario;
    assert!(made.contains("X-Once: \"k-{{ uuid() }}\"") && !made.contains("variables:"), "{made}");
}
