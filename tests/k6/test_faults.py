"""Lost processes, unfit workers, and what k6 alone would not report."""

import json
import os
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from clusters import wait_for

LOOP = "export default () => { get('/load'); sleep(0.1); }"


def list_processes(*selection):
    return [
        int(id)
        for id in subprocess.run(["pgrep", "-r", "R,S,D,T", "-x", "k6", *selection], capture_output=True).stdout.split()
    ]


def find_k6(cluster, worker):
    [id] = list_processes("-P", str(cluster.processes[worker].pid))
    return id


def write_program(cluster, text):
    program = cluster.directory / cluster.write("other-k6", f"#!/bin/sh\n{text}\n")
    program.chmod(0o755)
    return program


def test_a_killed_leader_loses_no_sample(cluster):
    cluster.start(3)
    cluster.add_workers(3)
    run = cluster.submit(cluster.script(LOOP, vus=6, iterations=480, thresholds={"http_reqs": ["count==480"]}))
    cluster.wait_for_load("/load", 100)
    cluster.kill(cluster.leader())
    cluster.assert_exact(cluster.ended(run), "/load")


def test_k6_dies_with_its_worker_and_no_spare_repeats_its_segment(cluster):
    cluster.start(worker_timeout_s=5)
    cluster.add_workers(3)
    run = cluster.submit(cluster.script(LOOP, vus=2, duration="1h"), "--workers", "2")
    cluster.wait_for_load("/load")
    lost, other = cluster.workers_of(run)
    k6 = find_k6(cluster, lost)
    cluster.kill(lost)
    wait_for("the end of k6", lambda: k6 not in list_processes())
    wait_for("the shortfall", lambda: "1 of 2 segments" in str(cluster.api(f"runs/{run}")["validity"]))
    assert cluster.workers_of(run) == {other}
    assert "sets its own load" in cluster.request("/stats/reset")[1]
    summary = cluster.stop(run)
    assert (summary["verdict"]["exit_code"], summary["validity"]["verdict"].lower()) == (105, "invalid")


def test_a_worker_that_shuts_down_gracefully_leaves_its_segment_incomplete(cluster):
    cluster.start()
    workers = cluster.add_workers(2)
    run = cluster.submit(cluster.script(LOOP, vus=2, duration="6s"), "--strict")
    cluster.wait_for_load("/load")
    cluster.processes[workers[0]].terminate()
    verdict = cluster.ended(run)["verdict"]
    assert verdict["exit_code"] == 3 and "segment_incomplete" in verdict["accounts"][0]["text"], verdict


@pytest.mark.parametrize(("hangs", "gaps"), [(False, []), (True, ["iterations_interrupted"])])
def test_one_vu_that_hangs_is_a_gap(shared, hangs, gaps):
    scenario = {"executor": "constant-vus", "vus": 2, "duration": "6s", "gracefulStop": "0s"}
    text = "export default () => { get('/load'); sleep(__VU == 1 && __ITER == 2 && %s ? 99 : 0.3); }"
    done = shared.run("local", shared.script(text % str(hangs).lower(), scenarios={"all": scenario}))
    assert [check["code"] for check in done.summary["verdict"]["checks"] if check["status"] == "gap"] == gaps


def test_the_time_of_a_setup_counts_in_rates_as_in_k6(shared):
    text = f"export function setup() {{ for (let n = 0; n < 20; n++) get('/setup'); sleep(4); }}\n{LOOP}"
    file = shared.script(text, duration="1s", thresholds={"http_reqs": ["rate>15"]})
    assert [shared.run(way, file).returncode for way in ("k6", "local")] == [99, 99]


def test_a_worker_that_is_lost_after_its_segment_leaves_no_load_missing(cluster):
    cluster.start(worker_timeout_s=5)
    workers = cluster.add_workers(2)
    # With one VU, one segment is empty and ends at once.
    run = cluster.submit(cluster.script(LOOP, vus=1, duration="1h"))
    cluster.wait_for_load("/load")
    children = {worker: ("-P", str(cluster.processes[worker].pid)) for worker in workers}
    [idle] = wait_for("an ended segment", lambda: [one for one in workers if not list_processes(*children[one])])
    reported = cluster.target.counts["/load"]
    wait_for("further statistics", lambda: cluster.api(f"runs/{run}")["totals"]["requests"] > reported + 30)
    cluster.kill(idle)
    wait_for("the loss", lambda: idle not in cluster.workers_of(run))
    validity = cluster.stop(run)["validity"]
    assert validity["verdict"].lower() == "degraded" and "segments" not in str(validity)


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM, signal.SIGABRT])
def test_a_crash_of_k6_never_passes(shared, number):
    run = shared.submit(shared.script(LOOP, vus=3, duration="1h"), "--exit-code-on-error", "0")
    shared.wait_for_load("/load")
    os.kill(find_k6(shared, min(shared.workers_of(run))), number)
    verdict = shared.ended(run)["verdict"]
    assert verdict["exit_code"] == 1 and "k6" in verdict["reasons"][0]


def test_an_unfit_worker_is_replaced_or_fails_the_run(cluster):
    cluster.start()
    error = '{"level":"error","msg":"unknown module: k6/x/sql"}'
    cluster.add_worker(
        "-unfit", "-f", "-", "--k6", write_program(cluster, f"echo k6 v1.0.0; echo '{error}' >&2; exit 107")
    )
    cluster.add_worker("plain")
    cluster.add_worker("restricted", "-f", "-", "--allow-host", "127.0.0.1")
    cluster.add_workers(2)
    file = cluster.script(LOOP, vus=5, iterations=11)
    done = cluster.run("cluster", file, "--workers", "2")
    assert (done.returncode, done.counts) == (0, {"/load": 11})
    assert "k6/x/sql" in cluster.log("generator--unfit")
    done = cluster.run("cluster", file)
    assert (done.returncode, done.counts) == (1, {})
    assert "k6/x/sql" in done.stderr.splitlines()[-1]
    cluster.processes["generator--unfit"].terminate()
    cluster.processes["generator--unfit"].wait()
    wait_for("its departure", lambda: "generator--unfit" not in cluster.workers())
    assert cluster.run("cluster", file).counts == {"/load": 11}


def test_bad_input(cluster):
    for arguments, message in [
        (("--k6", "./none"), "needs k6 1.0"),
        (("--k6", write_program(cluster, "echo k6 v0.49.0")), "v0.49.0"),
        (("--allow-host", "127.0.0.1"), "cannot be enforced"),
        (("-H", cluster.target.url), "--env"),
        (("--env", "a-b=c"), "invalid name"),
    ]:
        done = cluster.run("local", cluster.script(LOOP), *arguments)
        assert (done.returncode, done.counts) == (2, {}) and message in done.stderr


def test_flags_replace_the_load(shared):
    file = shared.script("export default () => { get('/load'); sleep(2); }", vus=1, iterations=99)
    assert shared.run("cluster", file, "-u", "5", "-t", "1s").counts == {"/load": 5}


@pytest.mark.parametrize(
    ("text", "options", "message"),
    [
        ("get('/broken')", {"systemTags": ["url"]}, "covers 1 of the failed"),
        ("get('/'); get('/broken')", {"thresholds": {"http_req_failed{status:200}": ["rate==0"]}}, "covers 1 of"),
        (
            "get('/broken', { a: '1', b: '1' }); get('/broken')",
            {"thresholds": {"http_req_failed{a:1}": ["rate<=1"], "http_req_failed{b:1}": ["rate<=1"]}},
            "covers 1 of",
        ),
        ("get('/'); check(1, { ok: false })", {}, "covers 1 of the failed checks"),
        (
            "get('/'); check(1, { ok: false }, { a: '1' }); check(1, { ok: false })",
            {"thresholds": {"checks{a:1}": ["rate>=0"]}},
            "covers 1 of the failed checks",
        ),
        ("get('/'); throw 1", {}, "exceptions"),
        ("get('/')", {"thresholds": {"checks": ["rate==1"]}}, "without samples"),
        (
            "get('/'); sleep(2)",
            {
                "scenarios": {
                    "s": {"executor": "constant-arrival-rate", "rate": 9, "duration": "1s", "preAllocatedVUs": 1}
                }
            },
            "k6 dropped",
        ),
    ],
)
def test_a_doubtful_pass_warns_and_fails_if_strict(cluster, text, options, message):
    file = cluster.script(f"export default () => {{ {text} }}", **options)
    lenient, strict = (cluster.run("local", file, *flags).summary["verdict"] for flags in ([], ["--strict"]))
    assert lenient["passed"] and message in str(lenient["warnings"])
    assert not strict["passed"] and message in str(strict["reasons"])


@pytest.mark.parametrize("filters", [[""], ["{a:1}", "{a:2}"]])
def test_failures_that_thresholds_cover_pass_if_strict(cluster, filters):
    text = "export default () => { get('/'); get('/broken', { a: '1' }); get('/broken', { a: '2' });"
    text += "check(1, { ok: false }, { a: '1' }); check(1, { ok: false }, { a: '2' }) }"
    metrics = [metric + tags for metric in ("http_req_failed", "checks") for tags in filters]
    file = cluster.script(text, thresholds={metric: ["rate<=1"] for metric in metrics})
    assert cluster.run("local", file, "--strict").returncode == 0


@pytest.mark.parametrize(("limit", "is_doubtful"), [("<200.04", True), ("!=200.05", True), ("<201", False)])
def test_a_percentile_that_only_rounding_lets_pass_fails_if_strict(cluster, limit, is_doubtful):
    text = "const t = new Trend('wait'); export default () => { get('/'); [1, 200.05, 900].forEach((ms) => t.add(ms)) }"
    file = cluster.script(text, thresholds={"wait": [f"med{limit}"]})
    assert cluster.run("k6", file).returncode == (99 if is_doubtful else 0)
    done = cluster.run("local", file, "--strict")
    assert (done.returncode != 0, "within 0.1 % of its limit" in done.stderr) == (is_doubtful, is_doubtful)


@pytest.mark.parametrize(
    ("change", "is_exported"),
    [("delete data.setup_data", False), ("delete data.setup_data; throw Error('no')", False), ("return {}", True)],
)
def test_what_handle_summary_deletes_is_not_exported(shared, change, is_exported):
    text = "export const setup = () => ({ a: 1 }); export default () => {};"
    file = shared.write("s.js", f"{text} export function handleSummary(data) {{ {change} }}")
    for way in "k6", "local":
        shared.run(way, file, "--summary-export", f"{way}.json")
        assert ("setup_data" in (shared.directory / f"{way}.json").read_text()) == is_exported


def test_a_variable_of_the_process_applies_alone_and_is_warned_of_on_a_cluster(shared, monkeypatch):
    monkeypatch.setitem(shared.environment, "TZ", "Asia/Tokyo")
    file = shared.script("export default () => get(`/${new Date(0).getHours()}`)")
    assert [shared.run(way, file, "-e", "TZ=Asia/Tokyo").counts for way in ("k6", "local")] == [{"/9": 1}] * 2
    assert "does not get TZ from here" in shared.run("cluster", file).stderr


@pytest.mark.parametrize(("value", "is_warned"), [(4e-7, True), (1.4e-6, True), (1e-6, False)])
def test_a_value_that_rounding_changes_is_warned_of(shared, value, is_warned):
    file = shared.script(f"const cost = new Trend('cost'); export default () => cost.add({value})")
    assert ("rounded to six decimals" in shared.run("cluster", file).stderr) == is_warned


def test_vus_that_were_never_needed_are_not_in_the_summary(shared):
    load = {"executor": "constant-arrival-rate", "rate": 3, "duration": "3s", "preAllocatedVUs": 9, "maxVUs": 200}
    file = shared.script("export default () => get('/')", scenarios={"s": load})
    assert [shared.run(way, file).data["metrics"]["vus_max"]["values"]["max"] for way in ("k6", "cluster")] == [9, 9]


def test_the_counts_of_an_instance_are_warned_of_on_a_cluster(shared):
    file = shared.script("export default () => get(`/${exec.instance.vusActive}`)", vus=3, iterations=3)
    assert "exec.instance counts the VUs and iterations of one worker" in shared.run("cluster", file).stderr


def test_handle_summary_is_that_of_the_script_that_ran(cluster):
    file = cluster.script("export default () => { get('/load'); sleep(2) }", thresholds={"http_reqs": ["count>5"]})
    with ThreadPoolExecutor() as pool:
        running = pool.submit(cluster.run, "local", file)
        wait_for("the request", lambda: cluster.target.counts.get("/load"))
        cluster.script(LOOP, thresholds={"iterations": ["count>0"]})
        done = running.result()
    assert done.data["metrics"]["http_reqs"]["thresholds"] == {"count>5": {"ok": False}}
    assert "thresholds" not in done.data["metrics"]["iterations"]


def test_a_saved_script_refuses_other_vus(shared):
    shared.command("scenarios", "save", "five", "-f", shared.script(LOOP, vus=5, iterations=5))
    for users in 1, 2:
        status, answer = shared.request("/api/v1/scenarios/start", {"name": "five", "users": users})
        assert status == 400 and "were fixed" in answer
    assert "give it stages" in shared.refusal("scenarios", "start", "five", "-r", "5")


def test_limits_hide_no_threshold(cluster):
    text = "const c = new Counter('late');"
    text += "export default () => { for (let at = 0; at < 300; at++) check(1, { [at]: true }); c.add(1) }"
    done = cluster.run("local", cluster.script(text, thresholds={"late": ["count<1"]}))
    assert done.returncode == 99 and "checks beyond the first 250" in str(done.summary["verdict"]["checks"])
    text = "const all = [...Array(120).keys()].map((at) => new Counter('c' + at));"
    text += "export default () => all.forEach((c) => c.add(1))"
    done = cluster.run("local", cluster.script(text, thresholds={"c119": ["count<1"]}))
    assert done.returncode == 1 and "fewer than 100 metrics" in done.stderr


def test_secrets_reach_only_the_target(cluster):
    cluster.start(cluster={"encryption_key": "ab" * 32})
    cluster.add_workers(1)
    text = """export function setup() { const token = 'can' + 'ary-of-setup';
      get(`/session/${token}`); console.log(token); sleep(0.5); return { token }; }
    export default ({ token }) => { get(`/broken/${__ENV.API_KEY}/${token}`);
      console.log(token); throw new Error(__ENV.API_KEY + token); }"""
    done = cluster.run("cluster", cluster.script(text), "--env", "API_KEY=canary-of-flag")
    assert done.counts == {"/session/canary-of-setup": 1, "/broken/canary-of-flag/canary-of-setup": 1}
    assert "canary" not in f"{done.stderr}{done.summary}{done.data}"
    assert not [file for file in cluster.directory.rglob("*") if file.is_file() and b"canary" in file.read_bytes()]


def test_a_schedule_needs_no_run_time(cluster):
    cluster.start()
    cluster.add_workers(1)
    cluster.command(
        "scenarios",
        "save",
        "nightly",
        "-f",
        cluster.script(LOOP, iterations=3),
        "--env",
        f"TARGET={cluster.target.url}",
    )
    cluster.command("schedules", "add", "often", "--scenario", "nightly", "--cron", "*/5 * * * * *")
    run = wait_for("a run", lambda: cluster.events("run.ended"))[0]["run"]["id"]
    assert cluster.ended(run)["totals"]["requests"] == 3


def test_few_preallocated_vus_drop_no_iteration_on_three_workers(shared):
    steady = {"executor": "constant-arrival-rate", "rate": 3, "duration": "3900ms", "preAllocatedVUs": 1, "maxVUs": 30}
    file = shared.script("export default () => { get('/load'); }", scenarios={"steady": steady})
    assert [shared.run(way, file).counts for way in ("k6", "cluster")] == [{"/load": 12}] * 2


def test_the_options_of_a_script_apply_to_the_requests_of_its_summary(shared):
    options = {"hosts": {"localhost:1": shared.target.url.removeprefix("http://")}, "vus": 2, "iterations": 2}
    text = f"""import http from 'k6/http'; export const options = {json.dumps(options)}; export default () => {{}}
    export function handleSummary() {{ http.get('http://localhost:1/results'); return {{}}; }}"""
    file = shared.write("posts.js", text)
    assert [shared.run(way, file).counts for way in ("k6", "local")] == [{"/results": 1}] * 2


def test_variables_without_effect_are_named(shared, monkeypatch):
    for name in ("SHOP_URL", "K6_WEB_DASHBOARD", "K6_LOG_OUTPUT"):
        monkeypatch.setitem(shared.environment, name, "true")
    file = shared.script("const { SHOP_URL } = __ENV; export default () => { get('/load'); }")
    log = shared.run("local", file).stderr
    assert "K6_WEB_DASHBOARD has no effect" in log and "K6_LOG_OUTPUT has no effect" in log
    assert "--env SHOP_URL sends" in shared.run("cluster", file).stderr


@pytest.mark.parametrize(("element", "is_warned"), [("Math.random()", True), ("7", False)])
def test_a_shared_array_that_differs_between_processes_is_warned_of(shared, element, is_warned):
    text = f"""import {{ SharedArray }} from "k6/data"; const ids = new SharedArray('ids', () => [{element}]);
    export function setup() {{}} export default () => {{ get('/' + ids[0]); }}"""
    for way in "local", "cluster":
        log = shared.run(way, shared.script(text)).stderr
        assert ('SharedArray "ids" differs' in log, "could not be checked" in log) == (is_warned, False)


def test_a_drill_sees_a_paused_k6_and_kills_no_worker_of_a_script(cluster):
    cluster.start(3, drills={"enabled": True, "supervised": True})
    workers = cluster.add_workers(2)
    cluster.submit(cluster.script("export default () => { get('/load'); sleep(1); }", vus=30, duration="1h"))
    cluster.wait_for_load("/load")
    assert "no worker takes over" in cluster.attempt("drill", "kill-worker").stderr
    leader, k6 = cluster.leader(), find_k6(cluster, workers[0])
    with ThreadPoolExecutor() as pool:
        drill = pool.submit(cluster.attempt, "drill", "partition-leader")
        wait_for("the fault", lambda: "starting a requested drill" in cluster.log(leader))
        os.kill(k6, signal.SIGSTOP)
        time.sleep(4)
        os.kill(k6, signal.SIGCONT)
        assert (drill.result().returncode, "k6 was paused" in drill.result().stdout) == (1, True)


def test_too_many_metrics_are_warned_of_before_the_load(shared):
    text = "for (let at = 0; at < 90; at++) new Trend('t' + at); export default () => { get('/load'); }"
    assert "declares 90 metrics" in shared.run("local", shared.script(text)).stderr


def test_an_option_of_k6_that_cannot_be_passed_on_is_refused_by_name(shared):
    for arguments in ["--paused"], ["--", "--paused"]:
        done = shared.run("local", shared.script(LOOP), *arguments)
        assert (done.returncode, done.counts, "--paused is no option of k6" in done.stderr) == (2, {}, True)


def test_vus_by_itself_has_the_effect_that_it_has_in_k6(shared):
    scenarios = {"own": {"executor": "shared-iterations", "vus": 1, "iterations": 2}}
    file = shared.script("export default () => { get('/load'); }", vus=5, scenarios=scenarios)
    theirs, ours = (shared.run(way, file) for way in ("k6", "cluster"))
    assert (ours.returncode, ours.counts, "vus=5" in ours.stderr) == (0, theirs.counts, "vus=5" in theirs.stderr)


def test_options_that_replace_the_scenarios_are_warned_of_as_in_k6(shared):
    file = shared.script("export default () => { get('/load'); }", scenarios={"own": {"executor": "shared-iterations"}})
    theirs, ours = (shared.run(way, file, "--iterations", "3") for way in ("k6", "cluster"))
    assert (ours.counts, "overrode" in ours.stderr) == (theirs.counts, "overrode" in theirs.stderr)


@pytest.mark.parametrize("way", ["k6", "local", "cluster"])
def test_the_warnings_of_k6_and_of_the_init_code_are_shown(shared, way):
    log = shared.run(way, shared.script("console.warn('no URL given'); export default () => {}", threshold={})).stderr
    assert "unknown field" in log and "no URL given" in log


def test_a_strict_run_that_drops_no_iteration_needs_no_sample_of_one(shared):
    file = shared.script("export default () => { get('/load'); }", thresholds={"dropped_iterations": ["count==0"]})
    assert shared.run("local", file, "--strict").returncode == 0


def test_a_run_in_which_no_iteration_ends_says_so(shared):
    scenarios = {"short": {"executor": "constant-vus", "duration": "1s", "gracefulStop": "0s"}}
    file = shared.script("export default () => { for (;;) { get('/load'); sleep(0.1); } }", scenarios=scenarios)
    assert "no iteration ran to its end" in shared.run("local", file).stderr


def test_an_infinite_value_never_passes_a_threshold(shared):
    text = "const t = new Trend('ratio'); export default () => { get('/load'); t.add(1); t.add(1 / 0); }"
    assert shared.run("local", shared.script(text, thresholds={"ratio": ["max<5"]})).returncode in (1, 99)


def test_a_k6_that_another_one_has_downloaded_is_stopped(cluster):
    launcher = cluster.directory / "launcher"
    launcher.write_text(f'#!/bin/sh\ntrap : TERM\nK6_AUTO_EXTENSION_RESOLUTION=false "{cluster.k6}" "$@"\n')
    launcher.chmod(0o755)
    cluster.environment["K6_AUTO_EXTENSION_RESOLUTION"] = "true"
    file = cluster.script("export function setup() {} export default () => { get('/load'); }")
    done = cluster.run("local", file, "--k6", str(launcher))
    assert (done.returncode, done.counts, "CPU use" in done.stderr) == (0, {"/load": 1}, True)
