"""The jobs of docs/reference/pipelines.md: their shell steps run against stand-ins for GitHub and GitLab."""

import contextlib
import io
import json
import os
import re
import shutil
import subprocess
import urllib.parse
import zipfile
from pathlib import Path

import pytest
import yaml
from broken_target import answer
from clusters import AKRIDA, ROOT, WAIT_S
from servers import RecorderHandler, Server
from shops import SLOW, Shop, after, arrivals, single

pytestmark = pytest.mark.extended
PAIRED, GITHUB, GITLAB = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs/reference/pipelines.md").read_text(), re.DOTALL)
TOKEN = "a-token"


@pytest.mark.parametrize("workflow", [PAIRED, GITHUB], ids=["paired", "baselines"])
def test_actionlint_accepts_the_workflow(workflow):
    command = [ROOT / "target/tools/actionlint/bin/actionlint", "-"]
    done = subprocess.run(command, input=workflow, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


class ForgeHandler(RecorderHandler):
    def do_GET(self):
        if self.headers["Authorization"] != f"Bearer {self.server.token}":
            return self.answer(401)
        if (body := self.server.get(self.path)) is None:
            return self.answer(404)
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body))


class Forge(Server):
    def __init__(self, directory, text):
        super().__init__(("127.0.0.1", 0), ForgeHandler)
        self.directory, self.text, self.url = directory, text, f"http://127.0.0.1:{self.server_address[1]}"
        self.token, self.posts, self.archives, self.artifacts = TOKEN, [], [], []
        # Numbers of jobs soon get another digit, which must not change their order.
        self.number = 5
        (directory / "akrida").symlink_to(AKRIDA)
        for installer in ("pip", "pipx"):
            (directory / installer).symlink_to(shutil.which("true"))

    def push(self, branch, generation=1):
        """Runs the job in a new checkout. Returns whether it passed, and the Markdown that it showed."""
        self.number += 1
        self.checkout = self.directory / str(self.number)
        (self.checkout / "ci").mkdir(parents=True)
        (self.checkout / "ci/load.yml").write_text(self.text)
        (self.checkout / "ci/start-target.sh").symlink_to(shutil.which("true"))
        recipe = re.sub(r'(GENERATION: "?)1', rf"\g<1>{generation}", self.RECIPE)
        return self.run_job(yaml.safe_load(recipe), branch == "main")

    def shell(self, script, variables):
        environment = {key: str(value) for key, value in variables.items()}
        environment["PATH"] = f"{self.directory}:{os.environ['PATH']}"
        options = {"cwd": self.checkout, "env": environment, "stdin": subprocess.DEVNULL, "timeout": WAIT_S}
        return subprocess.run(["bash", "-eo", "pipefail", "-c", script], **options).returncode == 0

    def store(self, root, paths):
        self.archives.append(io.BytesIO())
        with zipfile.ZipFile(self.archives[-1], "w") as archive:
            for path in paths:
                for file in filter(Path.is_file, [path, *path.rglob("*")]):
                    archive.write(file, file.relative_to(root))

    def baselines(self):
        """The numbers of the jobs whose summaries are in the latest archive."""
        names = zipfile.ZipFile(self.archives[-1]).namelist()
        return sorted(int(Path(name).stem) for name in names if name.endswith(".json"))


class GitHub(Forge):
    RECIPE = GITHUB

    def artifact(self, name, at, expired=False, **run):
        return {
            "name": name,
            "expired": expired,
            "created_at": f"2026-01-01T00:00:{at:02}Z",
            "archive_download_url": f"{self.url}/zip/{at}",
            "workflow_run": {"head_branch": "main", "repository_id": 1, "head_repository_id": 1, **run},
        }

    def get(self, path):
        if path.startswith("/zip/"):
            return self.archives[int(path.removeprefix("/zip/"))].getvalue()
        name = path.removeprefix("/repos/ann/shop/actions/artifacts?name=")
        unfit = [{"expired": True}, {"head_branch": "other"}, {"head_repository_id": 2}]
        artifacts = [self.artifact(name, 59, **keys) for keys in unfit] + self.artifacts
        return json.dumps({"artifacts": [one for one in artifacts if one["name"] == name]}).encode()

    def run_job(self, recipe, is_main):
        def expand(text):
            return re.sub(r"\$\{\{ (\S+) }}", lambda found: str(context[found[1]]), text)

        context = {"github.token": TOKEN, "env.GENERATION": recipe["env"]["GENERATION"]}
        has_passed, shown = True, self.checkout / "shown"
        shown.touch()
        variables = recipe["env"] | {"GITHUB_API_URL": self.url, "GITHUB_REPOSITORY": "ann/shop"}
        variables |= {"GITHUB_RUN_ID": self.number, "GITHUB_STEP_SUMMARY": shown}
        for step in recipe["jobs"]["load"]["steps"]:
            conditions = {None: has_passed, "always()": True, "github.ref == 'refs/heads/main'": has_passed and is_main}
            if not conditions[step.get("if")]:
                continue
            if "run" in step:
                own = {key: expand(value) for key, value in step.get("env", {}).items()}
                has_passed &= self.shell(step["run"], variables | own)
            elif "upload-artifact" in step["uses"] and (path := self.checkout / step["with"]["path"]).is_dir():
                self.artifacts.append(self.artifact(expand(step["with"]["name"]), len(self.archives)))
                self.store(path, [path])
        return has_passed, shown.read_text()


class GitLab(Forge):
    RECIPE = GITLAB
    is_first_run = True

    def get(self, path):
        if self.archives and path == "/projects/3/jobs/artifacts/main/download?job=load":
            return self.archives[-1].getvalue()

    def run_job(self, recipe, is_main):
        job = recipe["load"]
        variables = job["variables"] | {"LOAD_TOKEN": TOKEN, "CI_API_V4_URL": self.url, "CI_PROJECT_ID": 3}
        variables |= {"CI_DEFAULT_BRANCH": "main", "CI_PIPELINE_ID": self.number}
        variables |= {"FIRST_RUN": "yes"} if self.is_first_run and not self.archives else {}
        variables |= {} if is_main else {"CI_MERGE_REQUEST_IID": 1}
        has_passed = self.shell("\n".join(job["script"]), variables)
        assert self.shell("\n".join(job["after_script"]), variables)
        if has_passed and is_main:
            self.store(self.checkout, [self.checkout / path for path in job["artifacts"]["paths"]])
        return has_passed, urllib.parse.parse_qs(self.posts.pop()[1].decode())["body"][0] if self.posts else ""


@pytest.fixture(params=[GitHub, GitLab])
def forge(request, target, tmp_path):
    with contextlib.closing(request.param(tmp_path, single(host=target.url))) as started:
        yield started


def test_a_slow_down_fails_until_it_is_accepted(forge, target):
    target.routes["pay"] = after(0.05)
    assert forge.push("main")[0]
    first = forge.number
    target.routes["pay"] = SLOW
    has_passed, shown = forge.push("change")
    assert not has_passed and "FAILED" in shown and "regress" in shown
    assert not forge.push("main")[0]
    has_passed, shown = forge.push("change", generation=2)
    assert has_passed and "PASSED" in shown
    assert forge.baselines() == [first]


def test_the_last_seven_baselines_are_kept(forge, target):
    # Too few requests for any regression.
    forge.text = single(host=target.url, load=arrivals(2, 1))
    for _ in range(8):
        assert forge.push("main")[0]
    assert forge.baselines() == list(range(forge.number - 6, forge.number + 1))


def answer_at_length(reply):
    reply.body = b"x" * 5000
    answer(reply)


def test_a_run_with_other_responses_does_not_become_a_baseline(forge, target):
    target.routes["pay"] = after(0.05)
    assert forge.push("main")[0]
    first = forge.number
    target.routes["pay"] = after(0.05, answer_at_length)
    assert forge.push("main")[0] and "bytes instead of" in (forge.checkout / "result.md").read_text()
    assert forge.baselines() == [first]


def test_missing_artifacts_fail_the_job_unless_it_is_the_first(target, tmp_path):
    with contextlib.closing(GitLab(tmp_path, single(host=target.url))) as forge:
        forge.is_first_run = False
        assert forge.push("main") == (False, "") and not target.received


def test_a_failed_download_is_not_taken_for_the_first_day(forge, target):
    forge.token = "another"
    assert forge.push("main") == (False, "") and not target.received


@pytest.mark.parametrize(("route", "result"), [(after(0.2), "UNCHANGED"), (SLOW, "REGRESSED")])
def test_a_pull_request_starts_both_builds_and_gets_the_result_as_a_comment(target, tmp_path, route, result):
    recipe, target.routes["pay"] = yaml.safe_load(PAIRED), route
    with contextlib.closing(Forge(tmp_path, "")) as forge, Shop() as old:
        forge.checkout, ports = tmp_path, [shop.url.rpartition(":")[2] for shop in (target, old)]
        for side in ("new", "old"):
            (tmp_path / side / "ci").mkdir(parents=True)
            (tmp_path / side / "ci/load.yml").write_text(single(load=arrivals(100, 60)))
            (tmp_path / side / "ci/start-target.sh").write_text('#!/bin/sh\necho "$1" >port\n')
            (tmp_path / side / "ci/start-target.sh").chmod(0o755)
        variables = {"NEW_PORT": ports[0], "OLD_PORT": ports[1], "RUN_TIME": "6s", "TOKEN": TOKEN, "NUMBER": 7}
        variables |= {"GITHUB_API_URL": forge.url, "GITHUB_REPOSITORY": "ann/shop", "GITHUB_STEP_SUMMARY": "shown"}
        passed = [forge.shell(step["run"], variables) for step in recipe["jobs"]["load"]["steps"] if "run" in step]
        [(headers, body)] = forge.posts
    assert passed == [True, True, result == "UNCHANGED", True]
    assert [(tmp_path / side / "port").read_text().strip() for side in ("new", "old")] == ports
    assert headers["Authorization"] == f"Bearer {TOKEN}" and f"Comparison: {result}" in json.loads(body)["body"]
