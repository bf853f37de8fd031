//! Requests, and what is looked at in their responses.

use akrida_scenario::Format;

use super::problems;

#[test]
fn urls_and_methods_are_checked() {
    let text = r#"users:
  A:
    tasks:
      t:
        - get: products
        - get: "/a b"
        - get: "/{{ a"
        - get: ""
        - get: http://
        - request: { method: A B, url: ftp://x }
        - request: { url: / }
        - GET
        - "BR[EW /"
        - get: /a/${id}
        - get: ${API}/a
        - get: "/a?price=${{ user.index }}"
"#;
    let expected: &[&str] = &[
        r#"5:16: users.A.tasks.t[0].get: "products" is neither a path that begins with / nor an http:// or https:// URL"#,
        r#"6:16: users.A.tasks.t[1].get: "/a b" contains a space, which is written %20 in a URL"#,
        r#"7:16: users.A.tasks.t[2].get: invalid template "/{{ a": syntax error: unexpected end of input, expected end of variable block"#,
        r#"8:16: users.A.tasks.t[3].get: "" is neither a path that begins with / nor an http:// or https:// URL"#,
        r#"9:16: users.A.tasks.t[4].get: invalid URL "http://": empty host"#,
        r#"10:30: users.A.tasks.t[5].request.method: invalid HTTP method "A B""#,
        r#"10:40: users.A.tasks.t[5].request.url: "ftp://x" is neither a path that begins with / nor an http:// or https:// URL"#,
        "11:20: users.A.tasks.t[6].request: expected both `method` and `url`",
        r#"12:11: users.A.tasks.t[7]: found the string "GET", expected `/path`, a URL, or `METHOD /path`"#,
        r#"13:11: users.A.tasks.t[8]: invalid HTTP method "BR[EW""#,
        r#"14:16: users.A.tasks.t[9].get: "/a/${id}" holds `${…}`: a variable is written `{{ name }}`"#,
        "15:16: users.A.tasks.t[10].get: `${API}` is looked up only as a whole value under `variables`: name it there, and write `{{ name }}` here",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn headers_and_credentials_are_checked() {
    let text = r#"users:
  A:
    headers: { "a b": x, X: "a\nb", Y: ü, Z: "{{ 1 }}\n" }
    auth: { basic: nobody }
    tasks:
      t: { steps: [ { get: /, auth: {} }, { get: /, auth: { basic: { username: a } } }, { get: /, auth: none } ] }
"#;
    let expected: &[&str] = &[
        r#"3:23: users.A.headers.a b: invalid header name "a b"; allowed: letters, digits and !#$%&'*+-.^_`|~"#,
        "3:29: users.A.headers.X: a header value is one line, found a line break in it",
        r#"3:40: users.A.headers.Y: invalid header value "ü"; allowed: visible ASCII and spaces"#,
        "3:46: users.A.headers.Z: a header value is one line, found a line break in it",
        "4:20: users.A.auth.basic: expected `user:password` or an object with `username` and `password`",
        "6:37: users.A.tasks.t.steps[0].auth: expected one of basic, bearer, digest, oauth2, aws",
        "6:68: users.A.tasks.t.steps[1].auth.basic: expected both `username` and `password`",
        r#"6:105: users.A.tasks.t.steps[2].auth: found the string "none", expected an object with one of basic, bearer, digest, oauth2, aws, or `false`"#,
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn bodies_are_checked() {
    let text = r#"users:
  A:
    tasks:
      t:
        - { post: /, form: [ a ] }
        - { post: /, multipart: { a: { content_type: text }, b: { content: x, content_type: text } } }
        - { post: /, json: .inf }
        - { post: /, body: { a: 1 } }
        - { post: /, query: { a: { b: 1 } } }
        - post: /
          json: |
            { "id": "{{ user.index }}" }
        - { post: /, json: "{{ [user.index] }}" }
        - { post: /, json: "[draft]" }
        - { post: /, json: "[{{ user.index }}] is done [100 %]" }
        - { post: /, json: "[{{ user.index }}, 2]" }
"#;
    let expected: &[&str] = &[
        "5:28: users.A.tasks.t[0].form: found a list, expected an object of form fields",
        "6:38: users.A.tasks.t[1].multipart.a: expected one of the keys `content`, `file` and `base64`",
        r#"6:93: users.A.tasks.t[1].multipart.b.content_type: found the string "text", expected a media type such as `text/plain`"#,
        "7:28: users.A.tasks.t[2].json: found the number .inf, expected a finite number, as JSON has no other",
        "8:28: users.A.tasks.t[3].body: found an object, expected a string or `{ file: NAME }`",
        "9:34: users.A.tasks.t[4].query.a: found an object, expected a string or a list of strings",
        "12:13: users.A.tasks.t[5].json: this string contains JSON and would be sent as a JSON string: write the \
         JSON itself, without quotes or `|` around it, or send the string as `body`",
        "16:28: users.A.tasks.t[9].json: this string contains JSON and would be sent as a JSON string: write the \
         JSON itself, without quotes or `|` around it, or send the string as `body`",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn checks_are_compiled() {
    let text = r#"users:
  A:
    tasks:
      t:
        - get: /
          check:
            status: [2xx, 700..200, abc]
            regex: "("
            json: { id: 1, $.a: { equal: 1 }, $.b: { regex: "[" } }
            time: -1s
            header: { a: { regex: "[" }, b: { present: 1 } }
            body: ""
"#;
    let expected: &[&str] = &[
        r#"7:27: users.A.tasks.t[0].check.status[1]: invalid status "700..200", expected a status such as `404`, a class such as `2xx` or a range such as `200..299`"#,
        r#"7:37: users.A.tasks.t[0].check.status[2]: invalid status "abc", expected a status such as `404`, a class such as `2xx` or a range such as `200..299`"#,
        r#"8:20: users.A.tasks.t[0].check.regex: invalid regular expression "(": unclosed group"#,
        r#"9:21: users.A.tasks.t[0].check.json.id: invalid JSONPath "id": it does not begin with $"#,
        "9:35: users.A.tasks.t[0].check.json.$.a.equal: unknown key `equal`, did you mean `equals`? (allowed: equals, contains, regex, exists, <, <=, >, >=)",
        r#"9:61: users.A.tasks.t[0].check.json.$.b.regex: invalid regular expression "[": unclosed character class"#,
        r#"10:19: users.A.tasks.t[0].check.time: "-1s" is negative, expected a duration such as `500ms`"#,
        r#"11:35: users.A.tasks.t[0].check.header.a.regex: invalid regular expression "[": unclosed character class"#,
        "11:56: users.A.tasks.t[0].check.header.b.present: found the number 1, expected `true` or `false`",
        "12:19: users.A.tasks.t[0].check.body: every body contains an empty string",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn extractions_are_compiled() {
    let text = r#"users:
  A:
    tasks:
      t:
        - get: /
          extract:
            a: id
            b: { css: "a[", group: 1 }
            c: { json: $.a, css: b }
            d: { regex: (a), group: 2 }
            e: { regex: "(?<x>a)", group: y }
            f: { header: a b }
            g: { json: $.a, default: "{{ g }}" }
            h: {}
"#;
    let expected: &[&str] = &[
        r#"7:16: users.A.tasks.t[0].extract.a: invalid JSONPath "id": it does not begin with $"#,
        r#"8:23: users.A.tasks.t[0].extract.b.css: invalid CSS selector "a[": Unexpected EOL"#,
        "8:36: users.A.tasks.t[0].extract.b.group: `group` applies only with `regex`",
        "9:16: users.A.tasks.t[0].extract.c: expected exactly one of json, regex, css, xpath, header, cookie, status",
        r#"10:37: users.A.tasks.t[0].extract.d.group: the pattern has no group "2", its groups are 0 to 1"#,
        r#"11:43: users.A.tasks.t[0].extract.e.group: the pattern has no group "y", its groups are 0 to 1"#,
        r#"12:26: users.A.tasks.t[0].extract.f.header: invalid header name "a b"; allowed: letters, digits and !#$%&'*+-.^_`|~"#,
        "13:38: users.A.tasks.t[0].extract.g.default: templates are not allowed in this value",
        "14:16: users.A.tasks.t[0].extract.h: expected exactly one of json, regex, css, xpath, header, cookie, status",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn parallel_steps_bounds_header_lists_and_sockets_are_checked() {
    let text = r#"users:
  A:
    connection: { unix_socket: app.sock }
    tasks:
      t:
        - parallel: []
        - { parallel: [ /a, { wait: 1s } ], concurrency: 0 }
        - { get: /, headers: { Host: [a, b], X: [[1]] }, check: { json: { $.a: { '<': null } } } }
        - wait: '{{ pause }}'
  B: { connection: { unix_socket: /a.sock, proxy: 'http://p' }, tasks: { t: / } }
"#;
    let expected: &[&str] = &[
        r#"3:32: users.A.connection.unix_socket: found "app.sock", expected an absolute path such as `/run/app.sock`"#,
        "6:21: users.A.tasks.t[0].parallel: expected a list of at least one request, such as `[ GET /a, GET /b ]`",
        "7:29: users.A.tasks.t[1].parallel[1]: `parallel` takes only plain HTTP requests; put this step before or after it",
        "7:58: users.A.tasks.t[1].concurrency: found the number 0, expected a whole number from 1 to 100",
        "8:38: users.A.tasks.t[2].headers.Host: a request has one `Host`, found several values",
        "8:50: users.A.tasks.t[2].headers.X[0]: found a list, expected the value of a header",
        "8:87: users.A.tasks.t[2].check.json.$.a.<: found nothing, expected a finite number or a string",
        "9:17: users.A.tasks.t[3].wait: no variable or function `pause`",
        "10:20: users.B.connection: `unix_socket` cannot be combined with `proxy` or `source`",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn everyday_patterns_compile_and_a_huge_one_is_refused() {
    let check = |pattern: &str| {
        problems(
            &format!("users: {{ A: {{ tasks: {{ t: [ {{ get: /, check: {{ regex: '{pattern}' }} }} ] }} }} }}"),
            Format::Yaml,
        )
    };
    let found = check(r"\w{32}\w{3000}");
    assert!(found.len() == 1 && found[0].contains("it is too large"), "{found:?}");
    let both = r"users: { A: { tasks: { t: [ { get: /, check: { regex: '\w{32}-\w{1,255}', time: -1s } } ] } } }";
    let found = problems(both, Format::Yaml);
    assert!(found.len() == 1 && found[0].contains("check.time"), "{found:?}");
}

#[test]
fn tls_settings_are_checked() {
    let text = "connection: { tls_sessions: yes, server_name: 'shop.example:443' }\nusers: { A: { tasks: { t: / } } }";
    let found = problems(text, Format::Yaml);
    assert!(found[0].starts_with("1:29: connection.tls_sessions:") && found[0].contains("new, resume"), "{found:?}");
    let name = r#"1:47: connection.server_name: found "shop.example:443", expected a host name such as `shop.example`"#;
    assert_eq!(found[1..], [name]);
}
