"""What a failure table may skip: the other systems' readers, and the checks of determinism."""

from unittest.mock import Mock

import pytest

from splitbrain import check
from splitbrain.checks.confirmation import confirm
from splitbrain.configuration.limits import ReadLimits
from splitbrain.errors import ConfigurationError
from splitbrain.failures import named
from splitbrain.failures.jobs import Job, run_job
from splitbrain.failures.systems import shipped_system
from splitbrain.loading.registry import find
from splitbrain.models.elasticsearch.model import Elasticsearch
from splitbrain.search.request import SearchRequest
from tests.support.systems import SYSTEMS, configured, write

SHIPPED = Job("elasticsearch", (("nodes", 1),), (("partitions", 0),), ("no_lasting_split_brain",))
SETTINGS = "discovery.zen.minimum_master_nodes: 2\ndiscovery.zen.ping.unicast.hosts: [a, b, c]\n"


@pytest.fixture
def ask_again(monkeypatch):
    monkeypatch.setattr(confirm, "ask_again", Mock())
    return confirm.ask_again


@pytest.mark.parametrize("trusts_catalogue", [True, False])
def test_a_table_trusts_a_shipped_model(ask_again, trusts_catalogue):
    run_job(SHIPPED, SearchRequest(trusts_catalogue=trusts_catalogue))
    assert ask_again.called != trusts_catalogue


@pytest.mark.ci
def test_a_plain_check_does_not(ask_again):
    check(Elasticsearch(nodes=2), max_states=20)
    assert ask_again.called


def test_a_patched_model_is_not_trusted(ask_again, monkeypatch):
    initial = Elasticsearch.initial
    monkeypatch.setattr(Elasticsearch, "initial", lambda self, id: initial(self, id))
    run_job(SHIPPED, SearchRequest())
    assert ask_again.called


def test_another_package_gets_neither_shortcut(ask_again, project):
    run_job(Job("ledger", (), (), ("one_writer",)), SearchRequest())
    assert ask_again.called
    assert shipped_system(find("elasticsearch")) is None


def test_no_model_has_two_shipped_systems():
    names = [model.name for system in SYSTEMS for model in system.models]
    assert len(names) == len(set(names))


@pytest.mark.parametrize(
    ("name", "text", "expected"),
    [
        ("elasticsearch.yml", SETTINGS, True),
        ("elasticsearch.yml", SETTINGS + "xpack.ssl.keystore.password: zookeeper\n", False),
        ("vars/elasticsearch.yml", SETTINGS, False),
        ("compose.yml", "services:\n  es:\n    image: elasticsearch:6.8.0\n", False),
        ("other.yml", "a: b\n", False),
        ("other.yml", "", False),
    ],
    ids=["plain", "secret", "provisioning", "deployment", "unrecognised", "empty"],
)
def test_only_plain_settings_need_no_other_system(tmp_path, monkeypatch, name, text, expected):
    monkeypatch.setattr("os.environ", {})
    path = write(tmp_path, {name: text}) / name
    system = shipped_system(find("elasticsearch"))
    assert named._concern_only(system, [str(path)], ReadLimits()) == expected


def test_a_file_of_another_system_is_refused_beside_a_valid_one(tmp_path):
    files = {"elasticsearch.yml": SETTINGS, "mongod.conf": "replication:\n  replSetName: rs0\n"}
    write(tmp_path, files)
    with pytest.raises(ConfigurationError, match="a file of MongoDB, not of Elasticsearch"):
        configured("elasticsearch", *(tmp_path / name for name in files))
