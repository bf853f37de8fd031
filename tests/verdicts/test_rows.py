"""A lack of rows for users fails a strict run, while the rows for tasks may run out."""

import re
import time

import pytest
from scripted_runs import LENIENT, OK, VISIT, locustfile, run, serve

LOGIN = "on_start: ['GET /login?id={{ ids.id }}']"
TASK = "tasks: { t: 'GET /?word={{ any.id }}' }"
DRAWING_TASK = "tasks: { t: 'GET /?id={{ ids.id }}' }"
extended = pytest.mark.extended


def write_test_with_rows(kind, per, on_exhausted):
    if kind == "scenario":
        data = f"data: {{ ids: {{ file: ids.csv, pick: unique, per: {per}, on_exhausted: {on_exhausted} }} }}\n"
        return LENIENT + data + "users: { U: { wait_time: 0.1, tasks: { t: 'GET /?id={{ ids.id }}' } } }"
    data = f"import akrida\nids = akrida.data('ids.csv', pick='unique', per='{per}', on_exhausted='{on_exhausted}')\n"
    return data + locustfile('self.client.get("/", params=ids.next())')


@pytest.mark.parametrize("place", ["process", pytest.param("cluster", marks=extended)], indirect=True)
@pytest.mark.parametrize("kind", ["scenario", pytest.param("locustfile", marks=extended)])
@pytest.mark.parametrize(
    ("rows", "per", "on_exhausted", "code"),
    [
        (2, "user", "stop_user", "users_gone"),
        (2, "user", "recycle", "users_stuck"),
        pytest.param(2, "iteration", "recycle", "users_stuck", marks=extended),
        pytest.param(2, "iteration", "stop_user", None, marks=extended),
        pytest.param(10, "user", "stop_user", None, marks=extended),
        pytest.param(10, "user", "recycle", None, marks=extended),
    ],
)
def test_users_without_a_row_deliver_no_load(place, tmp_path, kind, rows, per, on_exhausted, code):
    (tmp_path / "ids.csv").write_text("id\n" + "".join(f"{number}\n" for number in range(rows)))
    text = write_test_with_rows(kind, per, on_exhausted)
    gaps, load = run(place, tmp_path, lambda _: OK, text, "-u10", "-r100", "-t6s")
    assert [gap for gap in gaps if gap.startswith("users_")] == ([code] if code else []), (gaps, load)
    assert rows == 10 or "100.0 % delivered" not in load, load


@extended
@pytest.mark.parametrize("place", ["process", "cluster"], indirect=True)
@pytest.mark.parametrize("kind", ["scenario", "locustfile"])
@pytest.mark.parametrize("per", ["user", "iteration"])
@pytest.mark.parametrize(
    ("on_exhausted", "load", "code"),
    [("stop_run", "-r100", "stopped_early"), ("stop_user", "--arrival-rate=10/s", "arrivals_lost")],
)
def test_only_the_end_of_the_rows_for_tasks_excuses_missing_load(place, tmp_path, kind, per, on_exhausted, load, code):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    with serve(lambda _: time.sleep(1) or OK) as target:
        summary = place.run(tmp_path, target, write_test_with_rows(kind, per, on_exhausted), "-u10", "-t6s", load)
    grave = [check["code"] for check in summary["verdict"]["checks"] if check["status"] in ("gap", "invalid")]
    assert (code in grave) == (per == "user"), summary["verdict"]["checks"]


@pytest.mark.parametrize("on_exhausted", ["stop_user", pytest.param("stop_run", marks=extended)])
def test_iterations_without_a_row_are_not_delivered(process, tmp_path, on_exhausted):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    text = "load: { users: 1, iterations: 40 }\n" + write_test_with_rows("scenario", "iteration", on_exhausted)
    gaps, load = run(process, tmp_path, lambda _: OK, text)
    assert not gaps
    assert "2 of 40 iterations, 5.0 % delivered" in load


@extended
@pytest.mark.parametrize("kind", ["scenario", "locustfile"])
def test_a_run_can_be_made_to_fail_when_its_rows_for_tasks_run_out(process, tmp_path, kind):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    text = write_test_with_rows(kind, "iteration", "stop_user")
    gaps, _ = run(process, tmp_path, lambda _: OK, text, "-u2", "-r2", "-t3s", "--fail-on=users_out_of_rows")
    assert "users_out_of_rows" in gaps


@extended
def test_users_that_leave_for_lack_of_rows_do_not_end_the_iterations_in_silence(process, tmp_path):
    (tmp_path / "ids.csv").write_text("id\n" + "".join(f"{number}\n" for number in range(40)))
    data = "load: { users: 2, iterations: 1000 }\ndata: { ids: { file: ids.csv, pick: unique } }\n"
    text = LENIENT + data + f"users: {{ U: {{ wait_time: 0.1, {LOGIN}, tasks: {{ t: / }} }} }}"
    gaps, _ = run(process, tmp_path, lambda _: OK, text)
    assert "40 of 1,000 iterations were completed: a data file" in gaps["iterations_incomplete"]


@extended
@pytest.mark.parametrize("place", ["process", "cluster"], indirect=True)
@pytest.mark.parametrize("kind", ["scenario", "locustfile"])
def test_the_rows_for_tasks_may_run_out_during_a_ramp(place, tmp_path, kind):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    text = write_test_with_rows(kind, "iteration", "stop_user")
    with serve(lambda _: OK) as target:
        checks = place.run(tmp_path, target, text, "-u8", "-r1", "-t10s")["verdict"]["checks"]
    assert not {"load_shortfall", "users_not_reached", "users_gone"} & {check["code"] for check in checks}, checks
    load = next(check["message"] for check in checks if check["code"] == "load_delivered")
    assert float(re.search(r"([0-9.]+) % delivered", load)[1]) < 10, load


@extended
def test_users_without_an_account_stay_gone_while_a_ramp_goes_on(process, tmp_path):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    text = write_test_with_rows("locustfile", "user", "stop_user")
    gaps, _ = run(process, tmp_path, lambda _: OK, text, "-u8", "-r1", "-t8s")
    # Of 36 user-seconds, the first two users have 15.
    assert int(re.search(r"cost (\d+) %", gaps["users_gone"])[1]) > 50, gaps


@extended
def test_the_end_of_the_rows_for_tasks_uses_up_no_accounts(process, tmp_path):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n3\n4\n5\n")
    data = "data: { ids: { file: ids.csv, pick: unique, per: user }, words: { file: ids.csv, pick: unique } }\n"
    text = LENIENT + data + f"users: {{ U: {{ {LOGIN}, {TASK.replace('any', 'words')} }} }}"
    with serve(lambda _: OK) as target:
        checks = process.run(tmp_path, target, text, "-u4", "-t6s", "--arrival-rate=4/s")["verdict"]["checks"]
    assert not [check for check in checks if check["status"] in ("gap", "invalid")], checks
    assert [check["subject"] for check in checks if check["code"] == "users_out_of_rows"] == ["words"]


@extended
def test_a_lack_of_rows_for_users_excuses_no_missing_iterations(process, tmp_path):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    text = "load: { users: 10, iterations: 40 }\n" + write_test_with_rows("scenario", "user", "stop_user")
    with serve(lambda _: time.sleep(1) or OK) as target:
        checks = process.run(tmp_path, target, text, "-t6s")["verdict"]["checks"]
    assert "iterations_incomplete" in [check["code"] for check in checks if check["status"] == "gap"], checks


@extended
@pytest.mark.parametrize(("load", "code"), [("-r100", "users_gone"), ("--arrival-rate=10/s", "arrivals_lost")])
def test_a_row_that_is_drawn_in_on_start_is_one_for_the_user(process, tmp_path, load, code):
    (tmp_path / "ids.csv").write_text("id\n1\n2\n")
    text = "import akrida\nids = akrida.data('ids.csv', pick='unique')\n" + locustfile(VISIT, "ids.next()")
    with serve(lambda _: time.sleep(1) or OK) as target:
        checks = process.run(tmp_path, target, text, "-u10", "-t6s", load)["verdict"]["checks"]
    assert code in [check["code"] for check in checks if check["status"] in ("gap", "invalid")], checks


@pytest.mark.parametrize(
    ("body", "rows", "load", "code"),
    [
        (f"{LOGIN}, {TASK}", 2, "-r100", "users_gone"),
        pytest.param(f"{LOGIN}, {TASK}", 4, "-r100", "users_gone", marks=extended),
        pytest.param(f"{LOGIN}, {TASK}", 2, "--arrival-rate=10/s", "arrivals_lost", marks=extended),
        pytest.param("variables: { name: '{{ ids.id }}' }, " + TASK, 4, "-r100", "users_gone", marks=extended),
        pytest.param(f"{LOGIN}, {DRAWING_TASK}", 2, "-r100", "users_gone", marks=extended),
        pytest.param(f"{LOGIN}, {DRAWING_TASK}", 20, "-r100", None, marks=extended),
    ],
)
def test_rows_for_a_login_are_for_users_without_per_user(process, tmp_path, body, rows, load, code):
    (tmp_path / "ids.csv").write_text("id\n" + "".join(f"{number}\n" for number in range(rows)))
    data = "data: { any: { file: ids.csv, pick: random }, ids: { file: ids.csv, pick: unique } }\n"
    text = LENIENT + data + f"users: {{ U: {{ wait_time: 0.5, {body} }} }}"
    with serve(lambda _: OK) as target:
        checks = process.run(tmp_path, target, text, "-u4", "-t6s", load)["verdict"]["checks"]
    grave = [check["code"] for check in checks if check["status"] in ("gap", "invalid")]
    assert code in grave if code else not grave, checks


def write_task_set(after_look="pass", first="Visit"):
    return f"""
import akrida, time
from locust import HttpUser, SequentialTaskSet, TaskSet, constant, task

ids = akrida.data("ids.csv", pick="unique")

class Visit(TaskSet):
    def on_start(self):
        self.client.get("/login", params=ids.next())

    @task
    def look(self):
        self.client.get("/")
        {after_look}

class Browse(SequentialTaskSet):
    tasks = [lambda own: own.client.get("/"), Visit]

class U(HttpUser):
    wait_time = constant(0.1)
    tasks = [{first}]
"""


@extended
@pytest.mark.parametrize(
    ("text", "rows", "load", "code"),
    [
        (write_task_set(), 2, "-r100", "users_gone"),
        (write_task_set(first="Browse"), 2, "-r100", "users_gone"),
        (write_task_set(after_look="time.sleep(1)"), 2, "--arrival-rate=10/s", "arrivals_lost"),
        (write_task_set(after_look="self.interrupt(False)"), 40, "-r100", None),
    ],
    ids=["at_once", "after_a_task", "with_arrivals", "for_each_entry"],
)
def test_a_users_first_row_for_a_task_set_is_its_own(process, tmp_path, text, rows, load, code):
    (tmp_path / "ids.csv").write_text("id\n" + "".join(f"{number}\n" for number in range(rows)))
    with serve(lambda _: OK) as target:
        checks = process.run(tmp_path, target, text, "-u4", "-t6s", load)["verdict"]["checks"]
    grave = [check["code"] for check in checks if check["status"] in ("gap", "invalid")]
    assert any(check["code"] == "users_out_of_rows" for check in checks), checks
    assert code in grave if code else not grave, checks
