//! One request in every format and envelope, and the lines that must not be taken for it.

use serde_json::json;

use super::{Line, Parser, Size, SizeScope, is_log};
use crate::Index;
use crate::spec::{Dialect, DurationUnit, JsonField, LogSpec};
use crate::tests::{gets, line, write};

/// What every sample below says.
const READ: &str = "08:00:02.000 GET /a%20b?q=x%26y&token=*** 404 250 ms";

const COMBINED: &str = r#"192.0.2.7 - - [14/Mar/2026:08:00:02 +0000] "GET /a%20b?q=x%26y&token=hush HTTP/1.1" 404 512 "-" "Some Bot" 7 "web@file" "http://a" 250ms"#;
const IIS_FIELDS: &str = "#Software: Microsoft Internet Information Services 10.0\r\n#Version: 1.0\r\n#Fields: date time cs-method cs-uri-stem cs-uri-query cs(User-Agent) cs-host sc-status sc-bytes time-taken\r\n";

fn prepare(log: &str, spec: LogSpec) -> Result<Index, String> {
    write(&[log], spec).map(|(index, _)| index)
}

fn read(log: &str, spec: LogSpec) -> Vec<String> {
    let index = prepare(log, spec).unwrap_or_else(|error| panic!("{log}: {error}"));
    let describe = |line: &crate::PreviewLine| {
        let us = line.start.to_unix_us() - 1_773_475_200_000_000;
        let duration = line.duration_us.map_or("-".to_owned(), |us| format!("{} ms", us as f64 / 1e3));
        format!("08:00:{:06.3} {} {} {} {duration}", us as f64 / 1e6, line.method, line.target, line.status)
    };
    index.preview.iter().map(describe).collect()
}

fn refuse(log: &str, spec: LogSpec) -> String {
    prepare(log, spec).map(|index| index.summary).expect_err(log)
}

fn detect() -> LogSpec {
    LogSpec::default()
}

fn with_keys(keys: &[(JsonField, &str)], duration_unit: Option<DurationUnit>) -> LogSpec {
    LogSpec {
        json_keys: keys.iter().map(|(field, key)| (*field, (*key).to_owned())).collect(),
        duration_unit,
        ..detect()
    }
}

/// The log, what it is read with, and what its size counts.
fn list_samples() -> Vec<(String, LogSpec, SizeScope)> {
    use SizeScope::{Body, Unknown, WithHeaders};
    let apache = |format: &str| LogSpec { apache_format: Some(format.to_owned()), ..detect() };
    let envoy = r#"[2026-03-14T08:00:02.000Z] "GET TARGET HTTP/2" 404"#;
    let envoy_end = r#"0 512 250 249 "-" "Some Bot" "7d1c" "shop.example" "10.0.0.1:80""#;
    let keys = [
        (JsonField::End, "at"),
        (JsonField::Method, "http.verb"),
        (JsonField::Path, "http.url"),
        (JsonField::Duration, "took"),
        (JsonField::Size, "out"),
    ];
    let samples = [
        (COMBINED.to_owned(), detect(), Unknown),
        (format!("{envoy} - {envoy_end}"), detect(), Body),
        (format!(r#"{envoy} NR route_not_found - "-" {envoy_end} inbound|80|| - 10.0.0.1:80 - default"#), detect(), Body),
        (format!(r#"{envoy} - "-" {envoy_end} inbound|80||"#), detect(), Body),
        (format!(r#"{envoy} - "-" "-" {envoy_end} inbound|80||"#), detect(), Body),
        (r#"::1:5 [14/Mar/2026:08:00:02.000] in b/s 0/0/1/9/250 404 512 - - ---- 1/1/0/0/0 0/0 "GET TARGET HTTP/1.1""#.to_owned(), detect(), WithHeaders),
        (r#"h2 2026-03-14T08:00:02.250000Z app/a/1 192.0.2.7:5 10.0.0.1:80 0.000 0.249 0.001 404 404 34 512 "GET https://shop.example:443TARGET HTTP/2.0" "Some Bot" - -"#.to_owned(), detect(), WithHeaders),
        (r#"{"ts":1773475202.25,"request":{"method":"GET","uri":"TARGET","headers":{"User-Agent":["Some Bot"]}},"duration":"250ms","size":512,"status":404}"#.to_owned(), detect(), Body),
        (r#"{"DownstreamContentSize":512,"DownstreamStatus":404,"Duration":250000000,"RequestMethod":"GET","RequestPath":"TARGET","StartUTC":"2026-03-14T08:00:02Z"}"#.to_owned(), detect(), Body),
        (r#"{"@timestamp":"2026-03-14T08:00:02.000Z","bytes_sent":512,"duration":250,"method":"GET","path":"TARGET","response_code":404,"response_flags":"-"}"#.to_owned(), detect(), Body),
        (r#"{"httpRequest":{"latency":"0.250s","requestMethod":"GET","requestUrl":"https://ann:hush@shop.exampleTARGET","responseSize":"512","status":404,"userAgent":"Some Bot"},"receiveTimestamp":"2026-03-14T08:00:05Z","timestamp":"2026-03-14T08:00:02.000Z"}"#.to_owned(), detect(), WithHeaders),
        (r#"{"ClientRequestHost":"shop.example","ClientRequestMethod":"GET","ClientRequestURI":"TARGET","EdgeEndTimestamp":1773475202250000000,"EdgeResponseBytes":900,"EdgeResponseBodyBytes":512,"EdgeResponseStatus":404,"EdgeStartTimestamp":1773475202000000000}"#.to_owned(), detect(), Body),
        (r#"{"time":"2026-03-14T08:00:02.25Z","bytes_sent":512,"request_time":0.250,"status":404,"path":"/a b","request_query":"QUERY","duration":0.250,"method":"GET"}"#.to_owned(), detect(), WithHeaders),
        (r#"{"msec":"1773475202.250","request":"GET TARGET HTTP/1.1","status":"404","body_bytes_sent":"512","request_time":"0.250"}"#.to_owned(), detect(), Body),
        (r#"{"at":1773475202250,"http":{"verb":"GET","url":"TARGET"},"path":"/srv/www","status":404,"took":250,"out":512}"#.to_owned(), with_keys(&keys, Some(DurationUnit::Milliseconds)), Body),
        (format!("{IIS_FIELDS}2026-03-14 08:00:02.250 GET /a+b QUERY Some+Bot shop.example 404 512 250"), detect(), WithHeaders),
        ("#Version: 1.0\n#Fields: date time x-edge-location sc-bytes cs-method cs(Host) cs-uri-stem sc-status cs(User-Agent) cs-uri-query x-host-header time-taken\n2026-03-14\t08:00:02.250\tFRA2\t512\tGET\td1.cloudfront.net\t/a%2520b\t404\tSome%2520Bot\tq=x%2526y&token=hush\tshop.example\t0.250".to_owned(), detect(), WithHeaders),
        (r#"shop.example:80 ::1 - [14/Mar/2026:08:00:02 +0000] "GET TARGET HTTP/1.1" 404 512 "Some Bot" 250000"#.to_owned(), apache(r#"LogFormat "%v:%p %h %u %t \"%r\" %>s %O \"%{User-Agent}i\" %D" timed"#), WithHeaders),
        ("10.0.0.1, 10.0.0.2 14/Mar/2026 09:00:02.250 +0100 GET /a b?QUERY HTTP/1.1 200 404 512 250 100%".to_owned(), apache("%{X-Forwarded-For}i %{end:%d/%b/%Y %T}t.%{end:msec_frac}t %{end:%z}t %m %U%q %H %s %>s %B %{ms}T 100%%"), Body),
        (r#"::1 [14/Mar/2026:08:00:02 +0000] 1773475202000000 "GET TARGET HTTP/1.1" 404 512 250000 -"#.to_owned(), apache(r#"%h %t %{usec}t "%r" %s %b %D %!200,304{Referer}i"#), Body),
        ("[14/Mar/2026:08:00:02.25 +0000] GET /a b?QUERY HTTP/1.1 404 512 0.250000".to_owned(), LogSpec { gunicorn_format: Some("%(t)s %(m)s %(U)s?%(q)s %(H)s %(s)s %(b)s %(L)s".to_owned()), ..detect() }, Body),
        ("::1 1773475202.250 0.250 \"GET TARGET HTTP/1.1\" 404 512".to_owned(), LogSpec { log_format: Some("$remote_addr $msec $request_time \"$request\" $status $bytes_sent".to_owned()), ..detect() }, WithHeaders),
    ];
    let fill = |text: String| text.replace("TARGET", "/a%20b?QUERY").replace("QUERY", "q=x%26y&token=hush");
    samples.into_iter().map(|(text, spec, scope)| (fill(text), spec, scope)).collect()
}

/// The lines of a log in each envelope. Those that split lines do so after `part_bytes`, and another stream comes between.
fn wrap(log: &str, part_bytes: usize) -> [String; 5] {
    let mut logs = [const { String::new() }; 5];
    for line in log.lines() {
        let (start, end) = line.split_at(part_bytes.min(line.len() - 1));
        let docker = |log: &str, stream| json!({ "stream": stream, "log": log, "time": "2026-03-14T08:00:09Z" });
        let parts = [docker(start, "stdout"), docker("listening\n", "stderr"), docker(&format!("{end}\n"), "stdout")];
        logs[0].extend(parts.map(|record| format!("{record}\n")));
        let parts = [format!("stdout P {start}"), "stderr F listening".to_owned(), format!("stdout F {end}")];
        logs[1].extend(parts.map(|record| format!("2026-03-14T08:00:09.000000001Z {record}\n")));
        let start =
            json!({ "__REALTIME_TIMESTAMP": "9", "MESSAGE": start, "_STREAM_ID": "1", "_LINE_BREAK": "line-max" });
        let end = json!({ "MESSAGE": end.as_bytes(), "_STREAM_ID": "1", "__REALTIME_TIMESTAMP": "9" });
        logs[2] += &format!("{start}\n{end}\n");
        logs[3] += &format!(
            "-- Boot 5f2c --\nMar  4 08:00:09 web systemd[1]: Started.\nMar  4 08:00:09 web shop[7]: {line}\n"
        );
        logs[4] += &format!("2026-03-14T08:00:09+0000 web shop[7]: {line}\n");
    }
    logs
}

#[test]
fn every_format_gives_the_same_request_in_every_envelope() {
    for (log, spec, _) in list_samples() {
        for text in (1..120).step_by(17).flat_map(|part_bytes| wrap(&log, part_bytes)).chain([log.clone()]) {
            assert_eq!(read(&text, spec.clone()), [READ], "{text}");
            assert!(spec != detect() || is_log(text.as_bytes()), "{text}");
            let (index, blocks) = write(&[&text], spec.clone()).unwrap();
            assert_eq!(memchr::memmem::find(&[index.encode(), blocks].concat(), b"hush"), None, "{text}");
        }
    }
}

#[test]
fn every_format_gives_the_size_and_what_filters_need() {
    for (log, spec, scope) in list_samples() {
        let mut parser = Parser::new(&spec).unwrap();
        let Some(Some(Line::Request(entry))) =
            log.lines().map(|line| parser.parse(line.as_bytes(), None).unwrap()).reduce(|_, last| last)
        else {
            panic!("{log}")
        };
        assert_eq!(entry.size, Some(Size { bytes: 512, scope }), "{log}");
        assert_eq!(entry.user_agent.as_deref(), log.contains("Bot").then_some(&b"Some Bot"[..]), "{log}");
        let has_host = log.contains("shop.example") && !log.contains("https://");
        assert_eq!(entry.host.as_deref(), has_host.then_some(&b"shop.example"[..]), "{log}");
    }
}

#[test]
fn no_format_misreads_the_lines_of_another() {
    let detected = || list_samples().into_iter().filter(|(_, spec, _)| *spec == detect()).map(|(log, ..)| log);
    for (one, other) in detected().flat_map(|one| detected().map(move |other| (one.clone(), other))) {
        assert_eq!(read(&format!("{one}\n{other}\n{one}\n"), detect()), [READ; 3], "{one}\n{other}");
    }
}

#[test]
fn a_line_that_is_cut_or_joined_is_no_message() {
    for (log, spec, _) in list_samples() {
        let (header, line) = log.split_at(log.rfind('\n').map_or(0, |at| at + 1));
        let message = "2026/03/14 08:00:02 [warn] 29#29: *7 a response is buffered";
        for cut in (0..line.len() * 3 / 4).filter(|cut| *cut > 8) {
            let error = prepare(&format!("{header}{line}\n{message}\n{}\n{line}\n", &line[..cut]), spec.clone());
            // A text that ends after the status has all that a request needs.
            let is_noticed = error.as_ref().map_or(true, |index| {
                index.count_requests() == 3 || index.warnings.iter().any(|warning| warning.contains("shortened"))
            });
            assert!(is_noticed, "{}", &line[..cut]);
        }
    }
    let apache = LogSpec { apache_format: Some(r#"%h %l %u %t "%r" %>s %b"#.to_owned()), ..detect() };
    for (spec, cut) in [(detect(), 60), (detect(), 99), (apache.clone(), 60), (apache, 99)] {
        let error = refuse(&format!("{COMBINED}\n{}{COMBINED}\n{COMBINED}\n", &COMBINED[..cut]), spec);
        assert!(error.starts_with("0.log:2: this is the first of 1 unreadable"), "{error}");
    }
}

#[test]
fn the_columns_of_a_w3c_log_change_with_its_header() {
    let log = format!(
        "{IIS_FIELDS}2026-03-14 08:00:02 GET /50%+off - - - 200 5 1000\r\n\
         #Date: 2026-03-14 08:00:03\r\n#Fields: time-taken sc-status sc-win32-status cs-uri-stem cs-method time date\r\n\
         2000 301 0 /b GET 08:00:05 2026-03-14\r\n"
    );
    assert_eq!(read(&log, detect()), ["08:00:01.000 GET /50%25%20off 200 1000 ms", "08:00:03.000 GET /b 301 2000 ms"]);
    let plain = "#Fields: date time cs-method cs-uri sc-status cs(User-Agent) time-taken\n2026-03-14 08:00:05 GET /b?c 200 \"a b\" 2\n";
    assert_eq!(read(plain, with_keys(&[], Some(DurationUnit::Seconds))), ["08:00:03.000 GET /b?c 200 2000 ms"]);
    for (text, cause) in [
        (plain.to_owned(), "is unknown; name it with --duration-unit"),
        (log.clone() + "1 200 0 /b GET 08:00:05 2026-03-14 x\n", "0.log:8: this is the first of 1 unreadable"),
        (plain.replace(" sc-status", ""), "0.log:1: #Fields needs sc-status"),
        (log.replace("cs-host", "x-edge-location"), "both the W3C format of IIS and the W3C format of CloudFront"),
    ] {
        let error = refuse(&text, detect());
        assert!(error.contains(cause), "{error}");
    }
    let error = write(&[&log, "2000 301 0 /b GET 08:00:05 2026-03-14\n".repeat(2).as_str()], detect()).unwrap_err();
    assert!(error.starts_with("1.log:1: the format is unknown"), "{error}");
}

#[test]
fn a_path_that_gunicorn_has_decoded_gets_its_bytes_back() {
    let spec = LogSpec { gunicorn_format: Some("%(t)s %(m)s %(U)s %(s)s".to_owned()), ..detect() };
    let log = "Sat 2026-03-14 09:00:02 CET web shop[7]: [14/Mar/2026:08:00:02 +0000] GET /caf\u{c3}\u{a9}% 200";
    assert_eq!(read(log, spec), ["08:00:02.000 GET /caf%C3%A9%25 200 -"]);
}

#[test]
fn json_is_not_guessed() {
    let plain = r#""time":"2026-03-14T08:00:03Z","method":"GET","path":"/a","status":200"#;
    assert_eq!(read(&format!("{{{plain}}}"), detect()), ["08:00:03.000 GET /a 200 -"]);
    let shipped = format!(r#"{{"log":"GET /a","stream":"stdout",{plain}}}"#);
    assert_eq!(read(&shipped, detect()), ["08:00:03.000 GET /a 200 -"]);
    let query = || with_keys(&[(JsonField::Query, "qs")], None);
    assert_eq!(read(&format!(r#"{{{plain},"qs":"k=hush"}}"#), query()), ["08:00:03.000 GET /a?k=hush 200 -"]);
    let timed = format!(r#"{{{plain},"duration":35}}"#);
    assert_eq!(read(&timed, with_keys(&[], Some(DurationUnit::Milliseconds))), ["08:00:02.965 GET /a 200 35 ms"]);
    assert_eq!(read(&timed, with_keys(&[], Some(DurationUnit::Ignored))), ["08:00:03.000 GET /a 200 -"]);
    for (text, spec, cause) in [
        (timed, detect(), "--duration-unit, or as `duration_unit` in a scenario"),
        (format!(r#"{{{plain},"qs":"k=hush"}}"#), detect(), "lose its query, which the key \"qs\""),
        (format!(r#"{{{plain},"url":"https://a/a?hush"}}"#), detect(), "lose its query, which the key \"url\""),
        (format!("{{{plain}}}"), query(), "no line of the log has the key \"qs\""),
        (
            r#"{"t":1,"r":{"m":"GET","u":"/hush"},"c":200}"#.to_owned(),
            detect(),
            "the keys t, r.m, r.u, c. Map keys with --json-key FIELD=KEY, or under `json_keys`",
        ),
        (
            format!(r#"{{{plain},"response_flags":"-","request_time":35}}"#),
            detect(),
            "fits both the JSON of Envoy and JSON with the variables of nginx",
        ),
    ] {
        let error = refuse(&text, spec);
        assert!(error.contains(cause) && !error.contains("hush"), "{error}");
    }
}

#[test]
fn bytes_that_are_no_text_cost_only_a_request_that_has_them() {
    let line = |path: &[u8], referer: &[u8]| {
        [br#"{"msec":1773475203.5,"status":200,"request":"GET /"#, path, br#"","http_referer":""#, referer, br#""}"#]
            .concat()
    };
    assert!(is_log(&line(b"a", b"\xe9")) && !is_log(&line(b"\xe9", b"a")));
}

const MESSAGES: [&str; 13] = [
    r#"2026/03/14 09:00:00 [error] 29#29: *7 auth request unexpected status: 502 while sending, client: ::1, request: "GET /a HTTP/1.1", host: "a""#,
    "/docker-entrypoint.sh: Configuration complete; ready for start up",
    "10-listen-on-ipv6-by-default.sh: info: Getting the checksum of /etc/nginx/conf.d/default.conf",
    "I0314 09:00:00.123456       7 controller.go:190] \"Backend successfully reloaded\"",
    "[Sat Mar 14 09:00:00.123456 2026] [core:error] [pid 7:tid 9] [client ::1:5] AH10244: invalid URI path (/../a)",
    "[2026-03-14 09:00:00 +0000] [7] [INFO] Booting worker with pid: 345",
    "[2026-03-14 09:00:00 +0000] [7] [ERROR] Error handling request /a\nTraceback (most recent call last):\n  File \"/app/a.py\", line 404, in get\n    1 / 0\nZeroDivisionError: division by zero",
    "[2026-03-14 09:00:00.123][1][warning][config] [source/server/a.cc:123] deprecated field",
    "2026-03-14T09:00:00.123456Z\tinfo\txdsproxy\tconnected to upstream XDS server",
    "\x1b[90m2026-03-14T09:00:00Z\x1b[0m \x1b[32mINF\x1b[0m \x1b[1m\nNo statistics are sent.\n\x1b[0m",
    "time=\"2026-03-14T09:00:00Z\" level=info msg=\"Configuration loaded\"",
    r#"{"level":"info","ts":1773475203.5,"msg":"using config from file","file":"/etc/caddy/Caddyfile","pid":345}"#,
    r#"{"level":"error","ts":1773475203.5,"logger":"http.log.error","request":{"method":"GET","uri":"/a"},"duration":0.1,"status":502}"#,
];

#[test]
fn messages_between_requests_are_counted_apart() {
    for message in MESSAGES {
        let index = prepare(&format!("{}{message}\n{}", gets(0..20), gets(20..40)), detect()).expect(message);
        let left_out = akrida_text::numbers::count_of(message.lines().count() as u64, "other message");
        assert_eq!((index.count_requests(), &index.summary[3]), (40, &format!("Left out: {left_out}")), "{message}");
        assert!(index.warnings.is_empty(), "{message}");
        assert!(refuse(message, detect()).contains("the format is unknown"));
    }
    let (messages, log) =
        (MESSAGES.join("\n") + "\n", gets(0..9) + "Mar 14 09:00:00 web systemd-journald[3]: Suppressed 9 messages\n");
    let warnings = write(&[&log, &messages], detect()).unwrap().0.warnings.join("\n");
    for part in
        ["0.log:10: journald has dropped", "1.log has no request", "0.log:10: this is the first of 20 lines among 29"]
    {
        assert!(warnings.contains(part), "{warnings}");
    }
}

#[test]
fn the_messages_of_applications_and_of_compose_are_no_damage() {
    for message in [
        "[2026-03-14 09:00:01,200] ERROR in app: Exception on /x [GET]",
        "[14/Mar/2026:09:00:01 +0000] TCP 200 0 0 0.001",
        "web-1  | 10-listen-on-ipv6-by-default.sh: Enabled listen on IPv6",
    ] {
        let index = prepare(&format!("{}{message}\n{}", gets(0..20), gets(20..40)), detect()).expect(message);
        assert_eq!((index.count_requests(), &*index.summary[3]), (40, "Left out: 1 other message"), "{message}");
    }
    assert_eq!(read(&format!("shop-web-1  | {COMBINED}"), detect()), read(COMBINED, detect()));
}

#[test]
fn a_request_that_the_alb_gave_up_on_starts_when_it_came() {
    let line = |parts: &str| {
        let request = r#""GET http://shop.example:80/a HTTP/1.1" "curl" - - arn:a "Root=1-a" "-" "-" 0"#;
        format!(
            "http 2026-03-14T08:00:12.000000Z app/a/1 192.0.2.7:5 - {parts} 504 - 125 308 {request} 2026-03-14T08:00:02.000000Z"
        )
    };
    assert_eq!(read(&line("-1 -1 -1"), detect()), ["08:00:02.000 GET /a 504 10000 ms"]);
    assert_eq!(read(&line("0.000 9.000 0.000"), detect()), ["08:00:03.000 GET /a 504 9000 ms"]);
}

#[test]
fn a_referrer_without_quotes_hides_no_duration() {
    let line =
        r#"::1 - - [14/Mar/2026:08:00:02 +0000] "GET /a HTTP/2.0" 200 5 - "curl" 13 "web" "http://10.0.0.1" 247ms"#;
    assert_eq!(read(line, detect()), ["08:00:02.000 GET /a 200 247 ms"]);
}

#[test]
fn the_subrequests_of_cloudflare_are_not_sent() {
    let line = |keys: &str| {
        let request = r#""ClientRequestMethod":"GET","ClientRequestURI":"/a","EdgeResponseStatus":200"#;
        format!(r#"{{"EdgeStartTimestamp":1773475202,{request},{keys}}}"#)
    };
    let keys = [
        r#""ClientRequestSource":"eyeball","ParentRayID":"00""#,
        r#""ClientRequestSource":"earlyHintsCache","ParentRayID":"00""#,
        r#""ParentRayID":"00""#,
        r#""ParentRayID":"8f1c2b3a4d5e6f70""#,
    ];
    let index = prepare(&keys.map(line).join("\n"), detect()).unwrap();
    assert_eq!((index.count_requests(), &*index.summary[3]), (2, "Left out: 2 that the server has sent itself"));
}

#[test]
fn requests_in_an_unknown_format_are_no_messages() {
    for other in [
        r#"INFO:     192.0.2.7:5 - "GET /a HTTP/1.1" 200 OK"#,
        "time=09:00:00 level=info method=GET path=/a status=200",
        "[GIN] 2026/03/14 - 09:00:00 | 200 | 1.2ms | ::1 | GET \"/info\"",
        r#"{"level":"info","verb":"GET","url":"/a","code":200}"#,
        r#"{"level":"info","message":"::1 - - [14/Mar/2026:09:00:02 +0100] \"GET /a HTTP/1.1\" 200 5"}"#,
        r#"{"level":"info","ts":1773475203.5,"logger":"http.log.access","requ"#,
        r#"2026/03/14 09:00:00 [warn] 29#29: *7 buffered::1 - - [14/Mar/2026:09:00:02 +0100] "GET /a"#,
        "::1 - - [14/Mar/2026:09:0",
        r#"{"ClientRequestMethod":"GET","ClientRequestURI":"/a","EdgeResponseStatus":null}"#,
        "[1.2K blob data]",
    ] {
        let log = format!("{}{}\n{other}\n{}", gets(0..9), MESSAGES[1], line(9, "GET /", 200));
        for text in wrap(&log, 9).into_iter().chain([log]) {
            assert!(refuse(&text, detect()).contains("this is the first of 1 unreadable"), "{text}");
        }
    }
    let omitted = wrap(&gets(0..9), 9)[2].clone() + "{\"__REALTIME_TIMESTAMP\":\"9\",\"MESSAGE\":null}\n";
    assert!(refuse(&omitted, detect()).ends_with("unless it has --all"));
}

#[test]
fn the_parts_of_a_line_are_bounded_and_counted() {
    let (log, part) =
        (wrap(&gets(0..1), 9)[1].clone(), format!("2026-03-14T08:00:09Z stdout P {}\n", "x".repeat(9_999)));
    assert!(prepare(&(log.clone() + &part), detect()).unwrap().summary[3].ends_with("1 cut off"));
    assert!(refuse(&(log + &part.repeat(200)), detect()).contains("the parts of the line have more than"));
}

#[test]
fn fractions_without_a_unit_are_seconds_as_in_earlier_releases_and_are_warned_of() {
    let log = |durations: [&str; 4]| {
        let line = |duration| {
            format!(r#"{{"msec":1773475203.5,"request":"GET / HTTP/1.1","status":200,"duration":{duration}}}"#)
        };
        durations.map(line).join("\n")
    };
    let index = prepare(&log(["0.035", "0.000", "\"0.250\"", "1.000"]), detect()).unwrap();
    assert_eq!(index.names[0].recorded.p95_us, Some(1_000_000));
    assert!(index.warnings.iter().any(|warning| warning.contains("read as seconds")), "{:?}", index.warnings);
    for durations in [["0", "0", "0", "35"], ["0.4", "3.125", "12.5", "80.25"]] {
        assert!(refuse(&log(durations), detect()).contains("is unknown; name it with --duration-unit"));
    }
}

#[test]
fn durations_beside_a_start_are_milliseconds_as_in_earlier_releases_and_are_warned_of() {
    let log = r#"{"start_time":"2026-03-14T08:00:02.000Z","method":"GET","path":"/a","status":200,"duration":35}"#;
    assert_eq!(read(log, detect()), ["08:00:02.000 GET /a 200 35 ms"]);
    let warnings = prepare(log, detect()).unwrap().warnings;
    assert!(warnings.iter().any(|warning| warning.contains("read as milliseconds")), "{warnings:?}");
}

#[test]
fn absurd_durations_name_the_option_of_their_unit() {
    let log = |key: &str, duration: u32, step_s: u32| {
        let line = |at| {
            format!(
                r#"{{"msec":{}.5,"request":"GET / HTTP/1.1","status":200,"{key}":{duration}}}"#,
                1_773_475_203 + at * step_s
            )
        };
        Vec::from_iter((0..20).map(line)).join("\n")
    };
    let unit = |unit| with_keys(&[], Some(unit));
    for (text, spec) in [
        (log("request_time", 35, 1), detect()),
        (log("request_time", 35_000, 4_000), detect()),
        (log("duration", 35, 1), unit(DurationUnit::Seconds)),
    ] {
        let error = refuse(&text, spec);
        assert!(error.contains("absurd") && error.contains("--duration-unit"), "{error}");
    }
    for (step_s, spec, duration) in [
        (1, unit(DurationUnit::Milliseconds), " 35 ms"),
        (1, unit(DurationUnit::Seconds), " 35000 ms"),
        (9, detect(), " 35000 ms"),
    ] {
        assert!(read(&log("request_time", 35, step_s), spec)[0].ends_with(duration));
    }
    let mixed = refuse(&format!("{COMBINED}\n{}", log("duration", 1, 1)), unit(DurationUnit::Seconds));
    assert!(mixed.contains("both the common or combined format and JSON with"), "{mixed}");
}

#[test]
fn the_preview_has_the_first_lines_and_the_first_with_a_query() {
    let log = line(0, "POST /a", 200) + &gets(0..9) + &line(9, "GET /a?b", 200).repeat(2);
    let places = Vec::from_iter(prepare(&log, detect()).unwrap().preview.into_iter().map(|line| line.place));
    assert_eq!(places, ["0.log:2", "0.log:3", "0.log:4", "0.log:11"]);
}

#[test]
fn a_given_format_must_make_a_request() {
    for (dialect, format, cause) in [
        (Dialect::Apache, "%h %{%m/%d/%Y %T}t %r %s", "needs %t"),
        (Dialect::Apache, "%h %{%Y-%d-%m %T}t %r %s", "needs %t"),
        (Dialect::Apache, "%t %U %s", "needs %r, or %m and %U%q"),
        (Dialect::Apache, "%t %r %s%D", "nothing between %s and"),
        (Dialect::Apache, "%t %r %s %{Referer", "ends within a directive"),
        (Dialect::Gunicorn, "%(t)s %(r)s", "needs %(s)s"),
        (Dialect::Gunicorn, "%(t)s %(r", "identifiers such as"),
        (Dialect::Nginx, "$msec $request $status$host", "nothing between $status and"),
    ] {
        let error = dialect.check(format).unwrap_err();
        assert!(error.contains(cause), "{error}");
    }
}
