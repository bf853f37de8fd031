//! Request headers that are repeated or left out.

use crate::support::{Served, response, run};

const SCENARIO: &str = "
host: HOST
connection: { client: CLIENT }
auth: { bearer: t }
headers: { X-Tag: [a, b], X-Gone: 1, X-Off: false }
users:
  User:
    headers: { x-gone: null, User-Agent: [] }
    tasks:
      only:
        - get: /
        - { get: /, headers: { x-tag: [c, '{{ user.index }}'], User-Agent: own, Cookie: [k=1, l=2] } }
        - { post: /, json: 1, headers: { X-TAG: null, Authorization: null, Accept: null, Content-Type: null, Cookie: null } }
        - stop_user
";

#[actix::test]
async fn a_list_repeats_a_header_and_null_leaves_it_out() {
    for client in ["builtin", "awc"] {
        let served = Served::with(|_, _| response("200 OK", "set-cookie: jar=1\r\n", "")).await;
        run(&SCENARIO.replace("CLIENT", client), &served.url()).await;
        let values = |name: &str| -> Vec<String> {
            let of_request = |request: &String| {
                let lines = request.lines().filter_map(|line| line.split_once(": "));
                let values = lines.filter(|(found, _)| found.eq_ignore_ascii_case(name)).map(|(_, value)| value);
                values.collect::<Vec<_>>().join("|")
            };
            served.log().iter().map(of_request).collect()
        };
        assert_eq!(values("x-tag"), ["a|b", "c|0", ""], "{client}");
        assert_eq!(values("x-off"), ["false"; 3]);
        assert_eq!([values("x-gone"), values("content-type")], [[""; 3]; 2]);
        assert_eq!(values("user-agent"), ["", "own", ""]);
        assert_eq!(values("authorization"), ["Bearer t", "Bearer t", ""]);
        assert_eq!(values("accept"), ["*/*", "*/*", ""]);
        let cookies = values("cookie");
        assert!(
            ["k=1", "l=2", "jar=1"].iter().all(|one| cookies[1].contains(one)) && cookies[2] == "jar=1",
            "{cookies:?}"
        );
    }
}
