"""Tests that fail only the first time, for test_oracle.py."""

import pytest
from projects import WAIT_S, Project

attempted: set[str] = set()


@pytest.mark.parametrize("programs", ["stock", "akrida", "akrida+stock"])
def test_fails_once(project: Project, programs: str) -> None:
    for program in programs.split("+"):
        project.start(program, "--version").wait(WAIT_S)
    is_repeated = programs in attempted
    attempted.add(programs)
    assert is_repeated
