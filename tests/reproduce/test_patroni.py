"""The Patroni driver, with shell scripts in place of its programs."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from splitbrain import ids
from splitbrain.errors import UsageError
from splitbrain.models.patroni import driver as module
from splitbrain.models.patroni.driver import PatroniDriver, postgres_folder
from splitbrain.models.patroni.model import Node, Patroni
from splitbrain.reproduce.jobs import prepare
from splitbrain.reproduce.script import Milestone
from tests.reproduce.samples import bug

N1, N2, N3 = ids("n", 3)
POSTGRES = "postgres", "initdb", "psql"


def placed(model):
    driver = PatroniDriver(model)
    address = {node: node for node in driver.nodes()}
    driver.hosts = SimpleNamespace(address=address, data=Path, running=address.get)
    return driver


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Hide the machine's programs, and return a function that writes scripts into a folder."""
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    monkeypatch.setattr(module, "_DEBIAN_VERSIONS", tmp_path / "debian")

    def write(*names, folder="bin", script="", mode=0o755):
        (tmp_path / folder).mkdir(parents=True, exist_ok=True)
        for name in names:
            (tmp_path / folder / name).write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
            (tmp_path / folder / name).chmod(mode)
        return tmp_path / folder

    return write


def test_the_settings_reach_patroni_and_the_watchdog_is_always_off():
    model = Patroni(ttl=40, synchronous_mode=True, stop_time=3, watchdog_mode="required")
    settings = placed(model).settings("n2")
    dynamic = settings["bootstrap"]["dcs"]
    assert (dynamic["ttl"], dynamic["synchronous_mode"]) == (40, True)
    assert settings["postgresql"]["before_stop"] == "sleep 3"
    assert settings["watchdog"] == {"mode": "off"}


@pytest.mark.parametrize(
    ("name", "changes", "message"),
    [
        ("slow-demotion", {"watchdog_mode": "required"}, "watchdog.mode=off"),
        ("slow-demotion", {"dcs_overrun": 0}, "dcs_overrun=0 cannot be staged"),
        ("patroni-dies", {}, "patroni_can_die=True cannot be staged"),
    ],
)
def test_rejections(name, changes, message):
    with pytest.raises(UsageError, match=message):
        prepare(bug(f"patroni/{name}")[0], changes)


def test_a_frozen_primary_resumes_only_after_the_promotion():
    job = prepare(bug("patroni/frozen-primary")[0])
    events = [event for s in job.script.steps for event in (s.input, *s.milestones) if event]
    assert events == ["pause", Milestone("n2", "leads"), "resume", "write"]
    assert job.driver.patience > job.driver.model.ttl


@pytest.mark.parametrize(
    ("names", "writable"), [(None, True), (N2, True), ("*", True), (N3, False)]
)
def test_a_commit_needs_its_synchronous_standby(names, writable):
    primary = Node(N1, "primary", synchronous_standby_names=names)
    reachable = [Node(N2, upstream=N1), Node(N3)]
    assert PatroniDriver(Patroni()).writable(primary, reachable) is writable


def test_missing_programs_are_named(install):
    driver = PatroniDriver(Patroni())
    assert "apt-get install etcd-server" in driver.version_objection()
    install("etcd", "psql")
    install(folder="debian/17/bin")
    install(*POSTGRES, folder="debian/16/bin", mode=0o644)
    assert "apt-get install postgresql" in driver.version_objection()
    install(*POSTGRES, folder="debian/14/bin")
    assert install(*POSTGRES, folder="debian/15/bin") == postgres_folder()
    assert install(*POSTGRES) == postgres_folder() and not driver.version_objection()


@pytest.mark.parametrize(
    ("script", "written", "stored"),
    [("echo INSERT 0 1", True, False), ("echo t", False, True), ("exit 2", False, None)],
)
def test_an_error_is_neither_an_acknowledgement_nor_a_missing_key(script, written, stored, install):
    install(*POSTGRES, script=script)
    driver = placed(Patroni())
    assert (driver.write("n1", "key"), driver.stores("n1", "key")) == (written, stored)


def test_a_commit_that_waits_is_not_acknowledged(install, monkeypatch):
    install(*POSTGRES, script="exec /bin/sleep 900")
    monkeypatch.setattr(module, "_QUERY_SECONDS", 0)
    assert not placed(Patroni()).write("n1", "key")
