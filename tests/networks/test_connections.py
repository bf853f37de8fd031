"""TLS sessions and names, the streams of HTTP/2, source ports and proxies."""

import base64
import json
import subprocess

import pytest
from clusters import AKRIDA, WAIT_S
from conftest import ADDRESSES
from servers import RecorderHandler, Server

ONE_CLASS = "users: { A: { tasks: { t: GET / } } }\n"
ONE = ADDRESSES[:1]


@pytest.mark.parametrize("protocol", ["TLSv1.2", "TLSv1.3"])
@pytest.mark.parametrize(("keys", "full"), [("", 12), ("tls_sessions: resume", 3)])
def test_each_user_resumes_its_own_sessions_if_asked(farm, protocol, keys, full):
    farm.start(ONE, protocol)
    scenario = f"{ONE_CLASS}connection: {{ max_requests: 1, {keys} }}\nload: {{ users: 3, iterations_per_user: 4 }}"
    done = farm.run(scenario, scheme="https", addresses=ONE)
    ours = {row["name"]: row["count"] for row in done.summary["builtin_metrics"] if "handshakes" in row["name"]}
    theirs = done.count_by("ssl_session_reused")
    assert (ours["akrida.tls_full_handshakes"], ours.get("akrida.tls_resumed_handshakes", 0)) == (full, 12 - full)
    assert (theirs["."], theirs["r"]) == (full, 12 - full)


@pytest.mark.parametrize(("name", "failures"), [("shop.test", 0), ("other.test", 1)])
def test_the_server_name_is_sent_and_verified_in_place_of_the_host(farm, name, failures):
    farm.start(ONE)
    scenario = f"{ONE_CLASS}connection: {{ server_name: {name} }}\nload: {{ iterations: 1 }}"
    done = farm.run(scenario, scheme="https", host="node-1.test", addresses=ONE)
    assert (done.counts, done.count_by("ssl_server_name")[name]) == ((1, failures), 1 - failures)


def test_requests_beyond_the_stream_limit_wait_on_their_connection(farm):
    farm.start(ONE)
    step = json.dumps({"parallel": [f"GET /slow?{number}" for number in range(12)], "concurrency": 12})
    scenario = (
        f"users: {{ A: {{ tasks: {{ t: [{step}] }} }} }}\nconnection: {{ http2: always }}\nload: {{ iterations: 2 }}"
    )
    done = farm.run(scenario, scheme="https", addresses=ONE)
    assert (done.counts, done.summary["totals"]["http_exchanges"]) == ((24, 0), 24)
    assert list(done.count_by("connection", "status").values()) == [24]


def test_requests_that_wait_for_a_stream_outlast_many_goaways(farm):
    farm.start(ONE, keepalive=3)
    step = json.dumps({"parallel": [f"POST /?{number}" for number in range(30)], "concurrency": 30})
    scenario = f"users: {{ A: {{ tasks: {{ t: [{step}] }} }} }}\nconnection: {{ http2: always }}\n"
    done = farm.run(scenario + "load: { iterations: 1 }", scheme="https", addresses=ONE)
    assert (done.counts, done.count_by("status")["200"]) == ((30, 0), 30)


def test_another_host_keeps_its_own_server_name(farm):
    farm.start(ONE)
    other = f"shop.test:{farm.ports['https']}"
    scenario = (
        f"users: {{ A: {{ tasks: {{ t: 'GET https://{other}/' }} }} }}\nconnection: {{ server_name: own.test }}\n"
    )
    pinned = "--resolve", f"{other}:{ONE[0]}"
    done = farm.run(scenario + "load: { iterations: 1 }", *pinned, scheme="https", host="node-1.test", addresses=ONE)
    assert (done.counts, done.count_by("ssl_server_name")) == ((1, 0), {"shop.test": 1})


def test_a_source_address_shares_its_ports_among_servers(tmp_path):
    steps = [f"GET http://127.0.0.1:{port}/" for port in (8001, 8002, 8003)]
    scenario = {
        "connection": {"source": "127.0.0.9"},
        "load": {"users": 15, "spawn_rate": 100, "for": "2s"},
        "users": {"A": {"wait_time": "1m", "tasks": {"t": steps}}},
    }
    (tmp_path / "s.json").write_text(json.dumps(scenario))
    (tmp_path / "nginx.conf").write_text(
        "user root; daemon off; master_process off; pid pid; events {} http { access_log access.log;"
        "server { listen 8001; listen 8002; listen 8003; return 200; } }"
    )
    script = f"""
        ip link set lo up
        /usr/sbin/nginx -p . -c nginx.conf -e stderr & trap "kill $!" EXIT
        until [ -s pid ]; do sleep 0.1; done
        echo 20000 20019 >/proc/sys/net/ipv4/ip_local_port_range
        {AKRIDA} -f s.json --headless --only-summary"""
    subprocess.run(["unshare", "--net", "sh", "-ec", script], cwd=tmp_path, timeout=WAIT_S, check=True)
    assert (tmp_path / "access.log").read_text().count("127.0.0.9") == 45


def test_the_credentials_of_a_proxy_come_from_the_environment_and_are_in_no_output(farm):
    logins = []

    class Proxy(RecorderHandler):
        def do_GET(self):
            logins.append(self.headers["Proxy-Authorization"])
            body = f"{logins[0]} is ann with hunter-22".encode()
            self.wfile.write(b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    proxy = Server(("127.0.0.1", 0), Proxy)
    farm.stack.callback(proxy.close)
    url = f"http://ann:hunter-22@127.0.0.1:{proxy.server_address[1]}"
    done = farm.run(ONE_CLASS + "connection: { proxy: '${PROXY}' }\nload: { iterations: 1 }", PROXY=url)
    login = base64.b64encode(b"ann:hunter-22").decode()
    assert logins == [f"Basic {login}"] and "is ann with ***" in json.dumps(done.summary)
    assert not any(secret in done.stderr + json.dumps(done.summary) for secret in ("hunter-22", login))
