"""A released finding of a failed failover keeps its effect on `--ci`."""

import shutil

import pytest

from tests.compatibility.hunts import assert_stay_accepted

pytestmark = pytest.mark.parametrize("release", ["8e0d6be5"])

HUNT = ("--search", "hunt", "--ci", "--workers", 1, "--walks", 10, "--findings", "findings/open")


@pytest.mark.release
def test_an_open_failover_fails_until_it_is_accepted(project, command):
    assert command("check", "failover.py:Loyal", *HUNT) == 13
    shutil.copytree("findings/known/accepted", "findings/open/accepted")
    assert command("check", "failover.py:Loyal", *HUNT) == 0, command.out
    assert_stay_accepted("findings/open", command.out)


def test_an_open_failover_passes_once_the_code_is_fixed(project, command):
    report = command.json("check", "failover.py:Highest", *HUNT)
    assert report["exit_code"] == 0, report["ci"]
    assert not report["untested_failover"]
