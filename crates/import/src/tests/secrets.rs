use serde_json::json;

use super::*;

fn collection(requests: &[serde_json::Value], variables: &serde_json::Value) -> String {
    let items: Vec<_> = requests.iter().map(|request| json!({ "name": "step", "request": request })).collect();
    format!("{:#}", json!({ "info": {}, "item": items, "variable": variables }))
}

#[test]
fn no_secret_is_in_the_scenario_or_the_notes_unless_it_is_asked_for() {
    let raw = |text: &str| json!({ "method": "POST", "url": "http://a.test/", "body": { "mode": "raw", "raw": text } });
    let header =
        |key: &str, value: &str| json!({ "url": "http://a.test/", "header": [{ "key": key, "value": value }] });
    let requests = [
        raw(r#"{"branch": {{branch}}, "password": "HIDE\"a"}"#),
        raw(r#"{"fields": [{"name": "password", "value": "HIDE-b"}], "inner": "{\"token\": \"HIDE-c\"}"}"#),
        raw("<login><wsse:Password Type=\"text\">HIDE-d</wsse:Password><a apiKey=\"HIDE-e\"/></login>"),
        raw("user=ann&client_secret=HIDE-f"),
        raw("--b\r\nContent-Disposition: form-data; name=\"password\"\r\n\r\nHIDE-g\r\n--b--\r\n"),
        raw("mutation { login(password: \"HIDE-h\") }"),
        json!("http://ann:HIDE-i@a.test/books?new&api_key=HIDE-j"),
        json!("http://a.test/by/HIDE-12345678/eyJHIDEaaaaaa.bbbbbbbbbb.cccc"),
        header("Authorization", "Bearer HIDE-12345678"),
        header("Cookie", "lang={{branch}}x; sid=HIDE-k"),
        header("X-Api-Key", "{{outer}}"),
        header("Referer", "http://a.test/?access_token=HIDE-l"),
        header("X-Other", "{{declared}} {{server}}"),
    ];
    let variables = json!([
        { "key": "branch", "value": "1" },
        { "key": "inner", "value": "HIDE-m" },
        { "key": "outer", "value": "k-{{inner}}" },
        { "key": "declared", "value": "HIDE-n", "type": "secret" },
        { "key": "server", "value": "http://ann:HIDE-o@b.test" },
    ]);
    let text = collection(&requests, &variables);
    let made = imported("a.json", &text, &ImportOptions::default());
    assert!(!format!("{made:?}").contains("HIDE"), "{}", made.scenario);
    assert!(made.scenario.contains("inner: \"${IMPORT_INNER:-}\""), "{}", made.scenario);
    let copied = imported("a.json", &text, &ImportOptions { secrets: true, ..ImportOptions::default() });
    assert_eq!(copied.scenario.matches("HIDE").count(), text.matches("HIDE").count(), "{}", copied.scenario);
}

#[test]
fn secrets_in_scripts_and_api_keys_of_any_name_are_left_out() {
    let exec = [
        "pm.variables.set('login', pm.environment.get('unset') || 'HIDE-a')",
        "pm.environment.set('password', 'HIDE-b')",
        "pm.expect(pm.response.json().token).to.eql('HIDE-c')",
        "sign('HIDE-d')",
    ];
    let auth = json!({ "type": "apikey", "apikey": { "key": "X-Reader", "value": "HIDE-e" } });
    let header = json!([{ "key": "Authorization", "value": "{{login}}" }]);
    let item = json!({
        "request": { "url": "{{auth}}/?key=HIDEHIDEHIDEHIDEHIDE", "header": header, "auth": auth },
        "event": [{ "listen": "test", "script": { "exec": exec } }],
    });
    let text = json!({ "info": {}, "item": [item, { "request": "http://b.test/" }], "variable": [{ "key": "auth", "value": "http://a.test" }] });
    let made = imported("a.json", &text.to_string(), &ImportOptions::default());
    assert!(!format!("{made:?}").contains("HIDE"), "{}", made.scenario);
    assert!(made.scenario.contains("auth: http://a.test"), "{}", made.scenario);
}
