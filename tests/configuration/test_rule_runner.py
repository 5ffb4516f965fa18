"""A rule that meets unknown input is reported, and hides no other finding."""

import pickle

import pytest
import yaml
from attrs import evolve

from splitbrain.configuration.diagnostics import Diagnostic, InputError, Place
from splitbrain.configuration.rules.assumptions import UNCHECKED, denied_questions
from splitbrain.configuration.scenarios import QUESTIONS
from splitbrain.failures.preparation import prepare
from tests.support.systems import audited, judged, write
from tests.systems import pitfalls
from tests.systems.projects import project


def findings(folder, files):
    (row,) = audited(write(folder, files))
    assert not row.problems
    return row.checks[0].spec.diagnostics


def unchecked(folder, files):
    return [finding for finding in findings(folder, files) if finding.rule == UNCHECKED]


@pytest.mark.ci
def test_a_plugin_keeps_what_it_found_before_it_raised_and_no_cell_holds(tmp_path):
    def own_rules(cluster):
        yield Diagnostic("ledger/own", "warning", Place("file", 1), "found")
        raise InputError(Place("file", 2), "the port is unknown")

    (row,) = audited(write(tmp_path, project("etcd")))
    system = evolve(row.target.system, findings=own_rules)
    (check,) = prepare(evolve(row.target, system=system)).checks
    *_, found, warning = pickle.loads(pickle.dumps(check.spec)).diagnostics
    assert found.rule == "ledger/own"
    assert str(warning) == "file:2: the port is unknown. Rules not checked: the rules of etcd"
    assert denied_questions(warning) == QUESTIONS


def test_an_unknown_role_hides_no_later_rule(tmp_path):
    text = (
        "node.name: es#\nnode.data: ${DATA}\nnetwork.host: 10.0.0.#\ncluster.name: shop\n"
        "discovery.seed_hosts: [10.0.0.#]\ncluster.initial_master_nodes: [es1, es2, es3]\n"
    )
    files = {f"es{n}/elasticsearch.yml": text.replace("#", n) for n in "123"}
    found = {finding.rule: finding for finding in findings(tmp_path, files)}
    assert found["network/no-seeds"].severity == "error"
    assert found[UNCHECKED].location.line == 2
    assert denied_questions(found[UNCHECKED]) == ("data-loss", "availability")


@pytest.mark.ci
def test_an_unknown_value_on_one_node_hides_no_finding_on_another(tmp_path):
    files = pitfalls.zookeeper_files("cnxTimeout=${WAIT}", "cnxTimeout=5", "cnxTimeout=${WAIT}")
    short, warning = findings(tmp_path, files)
    assert short.rule == "settings/short-timeout"
    assert warning.message == (
        "cnxTimeout depends on the unset variable WAIT."
        " Rules not checked: cnxTimeout has a harmful value"
    )
    assert len(warning.related) == 1
    assert denied_questions(warning) == ("availability",)


@pytest.mark.ci
def test_advisory_rules_share_one_warning_and_contradict_no_assumption(tmp_path):
    files = pitfalls.kafka_files(*["log.retention.hours=${HOURS}"] * 3)
    (warning,) = unchecked(tmp_path, files)
    assert warning.names == ("records expire early", "offsets expire before records")
    assert denied_questions(warning) == ()


@pytest.mark.ci
@pytest.mark.parametrize(("last", "is_reported"), [("${SIZE}", False), ("${OWN}", True), (9, True)])
def test_nodes_agree_only_if_they_have_the_same_variable(tmp_path, last, is_reported):
    lines = [f"jute.maxbuffer={value}" for value in ("${SIZE}", "${SIZE}", last)]
    assert bool(unchecked(tmp_path, pitfalls.zookeeper_files(*lines))) == is_reported


@pytest.mark.parametrize(
    ("source", "is_reported"),
    [
        ({"fieldRef": {"fieldPath": "status.podIP"}}, False),
        ({"configMapKeyRef": {"name": "absent", "key": "ip"}}, True),
    ],
)
def test_an_address_that_the_platform_assigns_is_not_unset(tmp_path, source, is_reported):
    container = {
        "image": "hashicorp/consul:1.20",
        "args": ["agent", "-server", "-bootstrap-expect=3", "-retry-join=c", "-advertise=$(IP)"],
        "env": [{"name": "IP", "valueFrom": source}],
    }
    assert bool(unchecked(tmp_path, {"c.yaml": pitfalls.workload("c", container)})) == is_reported


@pytest.mark.parametrize(("volume", "is_reported"), [("${DATA}/n#", False), ("${DATA}/all", True)])
def test_a_variable_may_make_two_data_volumes_one(tmp_path, volume, is_reported):
    assert bool(unchecked(tmp_path, project("etcd", volume=volume))) == is_reported


@pytest.mark.ci
@pytest.mark.parametrize(("mode", "verdict"), [("rw", "holds"), ("ro", "undetermined")])
def test_a_single_node_needs_its_directory_only_beside_a_read_only_mount(tmp_path, mode, verdict):
    service = {"image": "mongo:7.0", "command": "--replSet rs0 --dbpath=${DATA}"}
    service["volumes"] = [f"./db:/db:{mode}"]
    files = pitfalls.compose({"m": service}) | {"init.js": "rs.initiate()"}
    assert judged(*audited(write(tmp_path, files))).verdict == verdict


def test_an_unset_variable_in_a_myid_file_is_reported(tmp_path):
    files = pitfalls.zookeeper(volumes=["./myid:/data/myid"]) | {"myid": "${ID}"}
    (warning,) = unchecked(tmp_path, files)
    assert warning.names == ("server may have the wrong id",)


def test_a_stop_hook_that_cannot_be_read_is_reported(tmp_path):
    members = ",".join(f"e-{n}=http://e-{n}.e:2380" for n in range(3))
    flags = (
        "--listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=http://$(POD).e:2380"
    )
    container = {
        "image": "quay.io/coreos/etcd:v3.5.17",
        "command": f"etcd --name=$(POD) --data-dir=/d --initial-cluster={members} {flags}".split(),
        "env": [{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}],
        "volumeMounts": [{"name": "scripts", "mountPath": "/scripts"}],
        "lifecycle": {"preStop": {"exec": {"command": ["/scripts/stop.sh"]}}},
    }
    pods, service = yaml.safe_load_all(pitfalls.workload("e", container))
    volume = {"name": "scripts", "configMap": {"name": "absent"}}
    pods["spec"]["template"]["spec"]["volumes"] = [volume]
    (warning,) = unchecked(tmp_path, {"e.yaml": yaml.safe_dump_all([pods, service])})
    assert warning.names == ("stop hook removes member",)
