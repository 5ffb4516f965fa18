"""A deployment that exceeds a limit gets no verdict, and the rest is checked.

No result depends on speed: a test either sends the timer's signal itself, or reads endless input.
"""

import io
import resource
import signal
import sys
from pathlib import Path
from textwrap import dedent

import pytest

from splitbrain.audit.checking import prepare_all
from splitbrain.configuration.limits import RULE, ReadLimits
from tests.support.systems import inventory, write

pytestmark = pytest.mark.skipif(
    sys.platform != "linux", reason="not on this machine: the limits need Linux"
)

NEVER = 1e6
GOOD = {"good/elasticsearch.yml": "discovery.zen.minimum_master_nodes: 2\n"}
COMPOSE = "services:\n  a: {image: 'zookeeper:3.9'}\n"
POD = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {containers: [{image: zookeeper}]}"
#: A file, its text, and a function that reading it calls.
FORMATS = [
    ("compose.yml", COMPOSE, "platforms.compose.containers_of"),
    ("compose.yml", COMPOSE, "platforms.startup.start"),
    ("pod.yml", POD, "platforms.kubernetes.read_objects"),
    ("kustomization.yml", "resources: []\n", "platforms.kubernetes.Builder.build"),
    ("start.sh", "#!/bin/sh\netcd --name a\n", "platforms.scripts.load"),
    ("Dockerfile", "FROM zookeeper\n", "platforms.startup.start"),
    ("site.yml", "- hosts: etcd\n  tasks: []\n", "discovery.playbooks.inventories"),
    ("main.tf", 'resource "aws_instance" "etcd" {}\n', "platforms.terraform.resources.machines"),
    ("Vagrantfile", "# etcd\n", "platforms.vagrant.provisioners.machines"),
]


def expire(*arguments):
    signal.raise_signal(signal.SIGPROF)


def allocate(*arguments):
    bytes(2_000_000_000)


def stopped(result):
    return [str(p.location) for p in result.found.problems if p.rule == RULE]


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    before = signal.getsignal(signal.SIGPROF), resource.getrlimit(resource.RLIMIT_AS)
    yield
    assert (signal.getsignal(signal.SIGPROF), resource.getrlimit(resource.RLIMIT_AS)) == before
    assert signal.getitimer(signal.ITIMER_PROF) == (0, 0)


@pytest.mark.parametrize("excess", [expire, allocate])
@pytest.mark.parametrize(("name", "text", "function"), FORMATS)
def test_each_format_is_stopped_and_the_rest_is_read(name, text, function, excess, monkeypatch):
    monkeypatch.setattr(f"splitbrain.configuration.{function}", excess)
    write(Path(), {f"a/{name}": text, f"z/{name}": text, **GOOD})
    result = inventory(".", limits=ReadLimits(NEVER))
    assert [place.partition(":")[0] for place in stopped(result)] == [f"a/{name}", f"z/{name}"]
    (prepared,) = prepare_all(result)
    assert prepared.checks and result.files == 3


def test_standard_input_survives_another_file_being_stopped(monkeypatch):
    monkeypatch.setattr("splitbrain.configuration.platforms.scripts.load", expire)
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(COMPOSE.encode())))
    write(Path(), {"start.sh": "#!/bin/sh\netcd --name a\n"})
    result = inventory("-", "start.sh", limits=ReadLimits(NEVER))
    assert stopped(result) == ["start.sh:1"] and len(result.found.nodes) == 1


def test_a_cluster_is_stopped_while_its_checks_are_prepared(monkeypatch):
    monkeypatch.setattr("splitbrain.failures.preparation.blockers", expire)
    (prepared,) = prepare_all(inventory(write(Path(), GOOD), limits=ReadLimits(NEVER)))
    assert [problem.rule for problem in prepared.problems] == [RULE]


@pytest.mark.release
def test_the_timer_ends_a_pattern_that_backtracks_without_end():
    site = f"""
    - hosts: all
      tasks:
        - copy: {{dest: /etc/etcd/etcd.conf, content: {"a" * 80}}}
        - lineinfile: {{path: /etc/etcd/etcd.conf, regexp: '^(\\w+ ?)+#', line: x}}
    """
    write(Path(), {"site.yml": dedent(site), "hosts.ini": "[etcd]\na\n"})
    assert stopped(inventory("site.yml", limits=ReadLimits(0.5))) == ["site.yml:1"]


def test_a_value_that_is_too_large_is_not_built():
    main = """
        locals { a = join("xxxxxxxxxxxxxxxxxxxx", range(2000)) }
        resource "aws_instance" "consul" { user_data = join(local.a, split("x", local.a)) }
    """
    result = inventory(write(Path(), {"main.tf": main, **GOOD}), limits=ReadLimits(NEVER))
    assert stopped(result) == ["main.tf:1"] and len(result.found.nodes) == 1
