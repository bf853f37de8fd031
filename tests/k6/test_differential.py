"""The real k6 gives each expected value."""

import json
import subprocess

import pytest

VISIT = "export default () => { get('/' + exec.scenario.iterationInTest, { name: 'page' }); }"
HOOKS = """export function setup() { get('/setup'); %s; return { id: 0.1 + 0.2, text: 'é<' }; }
export default (data) => { get('/load?' + encodeURI(JSON.stringify([data.id, data.text]))); %s; }
export function teardown(data) { get('/teardown?' + data.id); %s; }"""


def compare(cluster, file, view, *arguments):
    theirs, *ours = (cluster.run(way, file, *arguments) for way in ("k6", "local", "cluster"))
    for done in ours:
        assert done.returncode == theirs.returncode
        assert view(done) == view(theirs)
    return theirs, ours


def counts(done):
    return done.counts, done.data["metrics"]["http_reqs"]["values"]["count"]


def verdicts(done):
    metrics = done.data["metrics"].items()
    return {
        (name, text, result["ok"]) for name, metric in metrics for text, result in metric.get("thresholds", {}).items()
    }


@pytest.mark.parametrize(
    "scenario",
    [
        {"executor": "shared-iterations", "vus": 5, "iterations": 47},
        {"executor": "shared-iterations", "vus": 2, "iterations": 11},
        {"executor": "shared-iterations", "vus": 1, "iterations": 7, "startTime": "3s"},
        {"executor": "per-vu-iterations", "vus": 4, "iterations": 5},
        {"executor": "constant-arrival-rate", "rate": 2, "duration": "3.4s", "preAllocatedVUs": 9},
        {"executor": "constant-arrival-rate", "rate": 1, "duration": "3.7s", "preAllocatedVUs": 2},
        {
            "executor": "ramping-arrival-rate",
            "preAllocatedVUs": 12,
            "stages": [{"duration": "1s", "target": 7}, {"duration": "2s", "target": 0}],
        },
    ],
    ids=lambda scenario: scenario["executor"],
)
def test_iterations_add_up(shared, scenario):
    theirs, ours = compare(
        shared, shared.script(VISIT, scenarios={"s": scenario}), lambda done: (len(done.counts), counts(done)[1])
    )
    for done in ours:
        assert done.summary["totals"]["requests"] == sum(theirs.counts.values()) > 0
        assert done.summary["validity"]["verdict"] == "VALID"


@pytest.mark.parametrize(
    "scenario",
    [
        {"executor": "constant-vus", "vus": 7, "duration": "2s"},
        {"executor": "ramping-vus", "stages": [{"duration": "1s", "target": 7}, {"duration": "1s", "target": 7}]},
    ],
    ids=lambda scenario: scenario["executor"],
)
def test_vus_add_up(shared, scenario):
    file = shared.script("export default () => { get('/' + exec.vu.idInTest); sleep(4); }", scenarios={"s": scenario})
    compare(shared, file, lambda done: (counts(done), done.data["metrics"]["vus"]["values"]["max"]))


def test_metrics_checks_and_thresholds(shared):
    text = """
    const [c, g, r, t] = [new Counter('items'), new Gauge('level'), new Rate('share'), new Trend('delay', true)];
    new Counter('no_c'); new Gauge('no_g'); new Rate('no_r'); new Trend('no_t');
    export default () => {
      const at = exec.scenario.iterationInTest, tags = { odd: at % 2, 'a b': 'x:}' };
      c.add(at - 2.5, tags); g.add(7); r.add(at % 3, tags); t.add(at ** 3 / 7 - 5, tags);
      group('outer', () => group('inner', () =>
        check(get(at % 5 ? '/ok' : '/broken'), { found: (r) => r.status < 300 })));
      check(at, { small: (at) => at < 4 });
    }"""
    thresholds = {
        "items": [f"count {sign} 360" for sign in ("<", "<=", ">", ">=", "==", "===", "!=")] + ["rate>1", "rate<1e-2"],
        "items{odd:1}": ["count==187.5"],
        "items{ odd: '0', a b:x:} }": ["count==172.5"],
        "level": ["value==7", "value<-1"],
        "share": ["rate>0.666666", "rate>=0.666667"],
        "delay": ["avg<900", "min>=-5", "max<3000", "med>420", "p(95)<3000", "p(99.9)>3480", "p(0)<0"],
        "delay{odd:7}": ["p(95)<5", "max>0"],
        "no_c": ["count>5", "count<5", "rate>1", "rate<1"],
        "no_g": ["value>0", "value<1"],
        "no_r": ["rate>0.9", "rate<0.1"],
        "no_t": ["p(95)<5", "avg>1"],
        "checks{group:::outer::inner}": ["rate==0.8"],
        "http_req_failed": ["rate<0.2", "rate<=0.2"],
        "http_reqs{status:500}": ["count==6"],
        "http_req_duration": ["p(95)<60000", "max<0.001"],
    }
    file = shared.script(
        text,
        vus=3,
        iterations=30,
        thresholds=thresholds,
        summaryTrendStats=["avg", "min", "med", "max", "p(95)", "p(99.9)", "count"],
    )
    theirs, ours = compare(shared, file, verdicts)
    assert theirs.returncode == 99
    for done in ours:
        assert done.summary["totals"]["failures"] == 6
        assert done.data["root_group"] == theirs.data["root_group"]
        for name, expected in theirs.data["metrics"].items():
            metric = done.data["metrics"][name]
            assert (metric["type"], metric["contains"], set(metric["values"])) == (
                expected["type"],
                expected["contains"],
                set(expected["values"]),
            )
            assert metric["values"].get("count") == expected["values"].get("count"), name
            if name in ("level", "share", "delay", "checks", "http_req_failed"):
                assert metric["values"] == pytest.approx(expected["values"], rel=0.002), name


@pytest.mark.parametrize("place", range(3), ids=["setup", "iteration", "teardown"])
@pytest.mark.parametrize(
    "code", ["throw new Error('the cause')", "exec.test.abort('the cause')", "exec.test.fail('the cause')"]
)
def test_failures_of_the_script(shared, place, code):
    file = shared.script(HOOKS % tuple(code if at == place else "" for at in range(3)))
    for done in compare(shared, file, counts)[1]:
        assert "the cause" in done.stderr
        assert "fail" in code or f"s.js:{5 + place}:" in done.stderr + str(done.summary["exceptions"])


def test_samples_of_hooks_count_in_thresholds(shared):
    file = shared.script(
        HOOKS % ("", "", "get('/broken')"), vus=3, iterations=3, thresholds={"http_req_failed": ["rate==0"]}
    )
    assert compare(shared, file, counts)[0].returncode == 99


def test_setup_timeout(shared):
    assert compare(shared, shared.script(HOOKS % ("sleep(99)", "", ""), setupTimeout="1s"), counts)[0].returncode == 100


@pytest.mark.parametrize(
    ("code", "thresholds"),
    [
        ("if (exec.vu.idInTest == 2) exec.test.abort()", {}),
        ("", {"http_reqs": [{"threshold": "count>100000", "abortOnFail": True}]}),
    ],
)
def test_an_abort_stops_all_workers(shared, code, thresholds):
    file = shared.script(HOOKS % ("", "sleep(0.1);" + code, ""), vus=3, duration="1h", thresholds=thresholds)
    compare(shared, file, lambda done: set(done.counts))


def test_no_abort_during_the_delay_or_without_samples(shared):
    thresholds = {
        "http_reqs": [{"threshold": "count>3", "abortOnFail": True, "delayAbortEval": "1m"}],
        "iterations": [{"threshold": "count>0", "abortOnFail": True}],
    }
    file = shared.script(
        "export default () => { get('/'); sleep(3); get('/'); }", vus=3, iterations=3, thresholds=thresholds
    )
    assert compare(shared, file, counts)[0].returncode == 0


def test_groups_and_checks_without_their_tags(shared):
    text = "export default () => { group('g', () => check(get('/load'), { ok: () => true })); }"
    compare(shared, shared.script(text, systemTags=["url"]), lambda done: done.data["root_group"])


def test_the_delay_of_an_abort_includes_the_setup(shared):
    text = "export function setup() { sleep(9); } export default () => { get('/early'); sleep(7); get('/late'); }"
    thresholds = {"http_reqs": [{"threshold": "count>1", "abortOnFail": True, "delayAbortEval": "9s"}]}
    assert compare(shared, shared.script(text, thresholds=thresholds), counts)[0].returncode == 99


@pytest.mark.parametrize(
    ("text", "thresholds", "message"),
    [
        ("let a = ;", {}, "5:9"),
        ("throw new Error('early');", {}, "s.js:5"),
        (VISIT, {"nothing": ["count>0"]}, "nothing"),
        (VISIT, {"checks": ["p(95)<1"]}, "p(95)<1"),
    ],
)
def test_a_script_that_does_not_load(shared, text, thresholds, message):
    shared.environment["K6_AUTO_EXTENSION_RESOLUTION"] = "false"
    for done in compare(shared, shared.script(text, thresholds=thresholds), lambda done: done.counts)[1]:
        assert message in done.stderr and done.stderr.count("\n") == 1


def test_typescript_commonjs_and_archives(shared):
    shared.write("large.txt", "x" * 2_000_000)
    shared.script("const size = open('./large.txt').length;" + HOOKS % ("", "get(`/${size}/${__ENV.STORED}`)", ""))
    shared.write("é s.ts", "\ufeffconst n: number = 1;\r\nexport * from './s.js';\r\nexport { default } from './s.js';")
    shared.write("common.js", "module.exports = { ...require('./s.js') };")
    subprocess.run([shared.k6, "archive", "-e", "STORED=yes", "s.js"], cwd=shared.directory, check=True)
    for file in "é s.ts", "common.js", "archive.tar":
        assert len(compare(shared, file, counts)[0].counts) == 4


@pytest.mark.parametrize(
    "options", [{"iterations": 2}, {"duration": "1s"}, {"stages": [{"duration": "1s", "target": 1}]}, {"vus": 2}]
)
def test_defaults_of_the_load(shared, options):
    compare(shared, shared.script("export default () => { get('/'); sleep(2); }", **options), counts)


def test_the_teardown_has_the_last_value_of_a_gauge(shared):
    text = "const level = new Gauge('level');" + HOOKS % ("level.add(9)", "level.add(5)", "level.add(1)")
    assert compare(shared, shared.script(text, thresholds={"level": ["value>2"]}), verdicts)[0].returncode == 99


def list_order(group):
    return [one["name"] for one in group["checks"]], [(one["name"], list_order(one)) for one in group["groups"]]


def test_the_summary_has_unjudged_submetrics_and_the_order_of_the_script(shared):
    text = """export function setup() { check(1, { 'of setup': () => true }); return { id: 7 }; }
    export default () => {
        check(get('/load'), { zebra: () => true, apple: () => true });
        group('second', () => { group('z', () => {}); group('a', () => check(1, { y: () => true, x: () => true })); });
        group('first', () => {});
    }"""
    thresholds = {"http_reqs{status:200}": [], "http_reqs{status:503}": []}

    def view(done):
        return list_order(done.data["root_group"]), [
            done.data["metrics"][name]["values"]["count"] for name in thresholds
        ]

    theirs, (local, _) = compare(shared, shared.script(text, vus=3, iterations=6, thresholds=thresholds), view)
    assert local.data["setup_data"] == theirs.data["setup_data"] == {"id": 7}


@pytest.mark.parametrize(
    "arguments",
    [
        "--vus 3 --iterations 6 -e PAGE=given --tag team=shop",
        "-i 2 --no-thresholds",
        "--config k6.json",
        "-i 1 --secret-source mock=page=hidden",
    ],
)
def test_the_command_line_of_k6(shared, arguments):
    shared.write("k6.json", json.dumps({"iterations": 5, "tags": {"team": "shop"}}))
    text = """import secrets from 'k6/secrets';
    export default async () => { get('/' + await secrets.get('page').catch(() => __ENV.PAGE)); }"""
    file = shared.script(text, thresholds={"http_reqs{team:shop}": ["count>4"]})
    compare(shared, file, lambda done: (counts(done), verdicts(done)), *arguments.split())


def test_the_summary_keeps_the_submetrics_of_thresholds_that_are_turned_off(shared):
    def view(done):
        return verdicts(done), done.data["metrics"]["http_reqs{name:page}"]["values"]["count"]

    file = shared.script(VISIT, iterations=3, thresholds={"http_reqs{name:page}": ["count>9"], "unknown": ["count>0"]})
    compare(shared, file, view, "--no-thresholds")


def test_the_exported_summary_and_an_output(shared):
    def read(way):
        text = "export default () => { group('g', () => check(get('/load'), { ok: () => true })); }"
        file = shared.script(text, iterations=3, thresholds={"http_reqs": ["count>3", "count>2"]})
        shared.run(way, file, "--summary-export", "export.json", "--out", "json=samples.json")
        exported = json.loads((shared.directory / "export.json").read_text())
        metrics = exported["metrics"]
        lines = [json.loads(line) for line in (shared.directory / "samples.json").read_text().splitlines()]
        (shared.directory / "samples.json").unlink()
        requests = sum(line["type"] == "Point" and line["metric"] == "http_reqs" for line in lines)
        keys = {name: sorted(metric) for name, metric in metrics.items() if not name.startswith("vus")}
        return exported["root_group"], metrics["checks"], metrics["http_reqs"]["thresholds"], keys, requests

    assert read("local") == read("k6")


@pytest.mark.parametrize("way", ["k6", "local"])
def test_an_output_in_env_overrides_that_of_the_environment(shared, monkeypatch, way):
    monkeypatch.setitem(shared.environment, "K6_OUT", f"json={way}-inherited.json")
    done = shared.run(way, shared.script(VISIT), "--env", f"K6_OUT=json={way}-sent.json")
    assert done.returncode == 0, done.stderr
    assert [file.name for file in shared.directory.glob(f"{way}-*.json")] == [f"{way}-sent.json"]


def test_the_summary_sees_the_options_of_the_command_line(shared):
    text = """export const options = { vus: 1, iterations: 1 }; export default () => {}
    export const handleSummary = () => ({ 'data.json': JSON.stringify([options.vus, options.tags]) });"""
    compare(shared, shared.write("own.js", text), lambda done: done.data, "--vus", "3", "-i", "6", "--tag", "env=x")
