"""From etcd deployments to model parameters, without searching."""

import json
from pathlib import Path

import pytest
import yaml

from splitbrain.configuration.health import facts_of
from splitbrain.configuration.observations import INSPECT, Down
from splitbrain.errors import ConfigurationError
from tests.support.places import SHARED
from tests.support.systems import (
    audited,
    configured,
    family,
    inventory,
    needs_corpus,
    notable,
    write,
)
from tests.systems.etcd.deployments import (
    BITNAMI,
    ENVIRONMENT,
    IMAGE,
    command,
    compose,
    listing,
    resource,
    unusual,
)

CONTRACT = Path(__file__).parent / "contract"
YAML = (CONTRACT / "recommended-3/etcd.conf.yml").read_text()
STATEFUL_SET = (CONTRACT / "data-loss/etcd.yaml").read_text()
MEMBERS = "".join(
    f"{n}abcdef012, started, e{n}, http://e{n}:2380, http://e{n}:2379, false\n" for n in "123"
)
STATUS = "".join(f"e{n}:2379, {n}abcdef012, 3.5.1, 20 kB, false, false, 2, 9, 9, \n" for n in "123")


def bitnami(**variables):
    environment = {
        "ETCD_NAME": "e2",
        "ETCD_INITIAL_CLUSTER": listing(),
        "ETCD_LISTEN_PEER_URLS": "http://0.0.0.0:2380",
    }
    return compose(image=BITNAMI, command=None, environment=environment | variables)


def static_pod(n, members, state):
    container = {
        "name": "etcd",
        "image": "registry.k8s.io/etcd:3.5.15-0",
        "command": f"{command(n, members)} --data-dir=/d --initial-cluster-state={state}".split(),
        "volumeMounts": [{"name": "d", "mountPath": "/d"}],
    }
    spec = {"containers": [container], "volumes": [{"name": "d", "hostPath": {"path": "/d"}}]}
    return f"apiVersion: v1\nkind: Pod\nmetadata: {{name: etcd}}\nspec: {json.dumps(spec)}\n"


def kubeadm(text):
    return {"a.yaml": f"apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n{text}\n"}


FORCE = {"ETCD_FORCE_NEW_CLUSTER": "1"}
RELATIVE = (
    STATEFUL_SET.replace("- --data-dir", "# ")
    .replace("/data", "/var/lib/etcd")
    .replace("emptyDir: {}", "hostPath: {path: /d}")
)
READ = {
    "private tag": (compose(image="someone/etcd:v1"), {}),
    "downloaded release": ({"a.sh": f"ETCD_VER=v3.5.1\n{command(1)}"}, {"atomic_apply": False}),
    "etcd-io operator": (resource("operator.etcd.io", "size: 3"), {"ephemeral": "true"}),
    "etcd-io options": (
        resource("operator.etcd.io", "size: 5, storageSpec: {}, etcdOptions: [--unsafe-no-fsync]"),
        {"nodes": 5, "unsafe_no_fsync": "true"},
    ),
    "aenix operator": (resource("etcd.aenix.io", ""), {}),
    "aenix options": (
        resource("etcd.aenix.io", "storage: {emptyDir: {}}, options: {force-new-cluster: ''}"),
        {"ephemeral": "true", "force_new_cluster": "true"},
    ),
    "coreos operator": (
        resource("etcd.database.coreos.com", "size: 3"),
        {"ephemeral": "true", "replaced": True, "pre_vote": False},
    ),
    "early coreos operator": (
        resource("etcd.coreos.com", "size: 3", "Cluster"),
        {"ephemeral": "true", "replaced": True, "pre_vote": False},
    ),
    "renamed program": ({"a.sh": command(1).replace("etcd", "/sbin/etcd3")}, {}),
    "improbable operator": (
        resource("etcd.improbable.io", "replicas: 3, version: 3.5.1"),
        {"atomic_apply": False},
    ),
    "improbable restore": (
        resource("etcd.improbable.io", "clusterTemplate: {spec: {replicas: 5}}", "EtcdRestore"),
        {"nodes": 5},
    ),
    "druid": (resource("druid.gardener.cloud", "replicas: 2", "Etcd"), {"nodes": 2}),
    "cluster api": (
        resource(
            "controlplane.cluster.x-k8s.io", "replicas: 3, version: v1.22.4", "KubeadmControlPlane"
        ),
        {"atomic_apply": False},
    ),
    "kubeadm with a list": (
        kubeadm(f"etcd:\n local:\n  extraArgs: {{name: e1, initial-cluster: '{listing('12')}'}}"),
        {"nodes": 2},
    ),
    "kubeadm with a flag": (
        kubeadm(
            "controlPlaneEndpoint: lb\netcd:\n local:\n  dataDir: /dev/shm/e\n"
            "  extraArgs: [{name: force-new-cluster, value: 'true'}]"
        ),
        {"force_new_cluster": "true", "ephemeral": "true"},
    ),
    "compose": (compose(), {}),
    "flag": (compose("--force-new-cluster"), {"force_new_cluster": "2"}),
    "last flag wins": (compose("--force-new-cluster --force-new-cluster=F"), {}),
    "variable": (compose(environment=FORCE), {"force_new_cluster": "2"}),
    "empty variable": (compose(environment={"ETCD_FORCE_NEW_CLUSTER": ""}), {}),
    "after an unknown flag": (compose("--novel --unsafe-no-fsync"), {"unsafe_no_fsync": "2"}),
    "pre-vote": (compose("--pre-vote=false"), {"pre_vote": False}),
    "state": (compose("--initial-cluster-state existing"), {"existing": "2"}),
    "token": (compose("--initial-cluster-token x"), {"tokens": "1/2/1"}),
    "order of the list": (compose(command=command(2, "321")), {}),
    "own list": (compose(command=command(2, "2")), {"initial_cluster": "1,2,3/2/1,2,3"}),
    "no list": (compose(command="etcd"), {"initial_cluster": "1,2,3/2/1,2,3"}),
    "wal on tmpfs": (compose("--wal-dir /w", tmpfs=["/w"]), {"ephemeral": "2"}),
    "3.5.2": (compose(image="quay.io/coreos/etcd:v3.5.2"), {"atomic_apply": False}),
    "3.4.13": (
        compose(image="k8s.gcr.io/etcd:3.4.13-0"),
        {"buffered_wal": True, "pre_vote": False},
    ),
    "bitnami": (bitnami(**FORCE), {"force_new_cluster": "2"}),
    "file replaces flags": (
        compose("--force-new-cluster --config-file /c.yml", volumes=["./c.yml:/c.yml"])
        | {
            "c.yml": f"name: e2\ninitial-cluster: {listing()}\nlisten-peer-urls: http://0.0.0.0:2380"
        },
        {},
    ),
    "yaml": ({"a.yml": YAML + "Unsafe-No-Fsync: yes\n"}, {"unsafe_no_fsync": "true"}),
    "json": ({"etcd.json": json.dumps(dict(x.split(": ") for x in YAML.splitlines()))}, {}),
    "shared host": ({"a.yml": YAML.replace(".3:2380", ".2:2480")}, {"shared_hosts": "2,3"}),
    "two URLs": ({"a.yml": YAML.replace("e3=", "e2=")}, {"nodes": 2}),
    "environment file": ({"etcd.conf": ENVIRONMENT}, {}),
    "template": (
        {"etcd.conf.j2": ENVIRONMENT.replace('"e1"', "{{ n }}").replace("//e2", "//${SECOND}")},
        {},
    ),
    "systemd": (
        {"etcd.service": f"[Service]\nExecStart=/usr/bin/{command(1, '12345')}\n"},
        {"nodes": 5},
    ),
    "kubeadm": (
        {
            f"cp{n}/etcd.yaml": static_pod(n, "123"[:n], "existing" if n > 1 else "new")
            for n in (1, 2, 3)
        },
        {"initial_cluster": "1/1,2/1,2,3", "existing": "2,3"},
    ),
    "too few replicas": (
        {"a.yaml": STATEFUL_SET.replace("replicas: 3", "replicas: 1")},
        {"initial_cluster": "1,2,3//", "ephemeral": "true"},
    ),
    "replicas without a list": (
        {"a.yaml": STATEFUL_SET.replace("- --initial-cluster", "# ")},
        {"initial_cluster": "1/2/3", "ephemeral": "true"},
    ),
    "default data directory": ({"a.yaml": RELATIVE}, {}),
    "default data directory of an old image": (
        {"a.yaml": RELATIVE.replace("3.6.9", "3.5.6")},
        {"ephemeral": "true"},
    ),
    "carriage returns": ({"etcd.conf": ENVIRONMENT.replace("\n", "\r")}, {}),
    "one token, no lists": (
        {
            "compose.yaml": compose()["compose.yaml"].replace(
                "-initial-cluster=", "--initial-cluster-token="
            )
        },
        {"initial_cluster": "1/2/3"},
    ),
    "chart": (
        {"values.yaml": "etcd:\n  replicaCount: 5\n  persistence: {enabled: false}\n"},
        {"nodes": 5, "ephemeral": "true"},
    ),
    "member list": ({"m.txt": MEMBERS}, {}),
    "learner": ({"m.txt": MEMBERS.replace("false", "true", 1)}, {"nodes": 2}),
    "unstarted": ({"m.txt": MEMBERS.replace("started, e3", "unstarted, ")}, {}),
    "member list overrides": ({"m.txt": MEMBERS, "etcd.yaml": static_pod(1, "1", "new")}, {}),
    "endpoint status": ({"s.txt": STATUS}, {"atomic_apply": False}),
}
REJECTED = {
    "release of apisix": {"a.sh": "helm install a apisix/apisix"},
    "name 'default'": {"a.yml": "initial-cluster: a=http://a:2380\n"},
    "operator is not supported": resource("example.com", "size: 3"),
    "size is required": resource("operator.etcd.io", ""),
    "an integer": resource("operator.etcd.io", "size: many"),
    "novel can change": resource("operator.etcd.io", "size: 3, novel: x"),
    "operator's storage": resource("etcd.aenix.io", "options: {wal-dir: /tmp}"),
    "outside dataDir": kubeadm("etcd: {local: {extraArgs: {wal-dir: /wal}}}"),
    "name and value": kubeadm("etcd: {local: {extraArgs: [--force-new-cluster]}}"),
    "not a valid flag": compose("--force-new-cluster false"),
    "invalid boolean": compose("--force-new-cluster=yes"),
    "needs an argument": compose("--name"),
    "initial-cluster-state": compose("--initial-cluster-state old"),
    "5 times": compose("--heartbeat-interval 500"),
    "local name": compose("--name e9"),
    "same member": compose(command=command(1)),
    "differs from the entry": compose("--initial-advertise-peer-urls http://e2:2381"),
    "only on loopback": compose("--listen-peer-urls http://127.0.0.1:2380"),
    "multiple discovery": compose("--discovery-srv example.com"),
    "shadowed": compose(environment={"ETCD_NAME": "e2"}),
    "is empty": compose("--initial-cluster="),
    "not in the files": compose("--config-file /absent.yml"),
    "start script": compose(image="someone/etcd", command=None),
    "etcd 2": compose(image="quay.io/coreos/etcd:v2.3.8"),
    "disaster recovery": bitnami(ETCD_DISASTER_RECOVERY="yes"),
    "not supported": bitnami(ETCD_CFG_NAME="x"),
    "did you mean": {"a.yml": YAML + "force-new-clustr: true\n"},
    "NAME=http": {"a.yml": YAML.replace("e3=http://", "")},
    "duplicate URL": {"a.yml": YAML.replace(".3:", ".2:")},
    "single value": {"a.yml": "initial-cluster: [a, b]\n"},
    "MORE": {"a.yml": YAML.strip() + "${MORE}\n"},
    "render": {
        "etcd.conf.j2": "ETCD_INITIAL_CLUSTER={% for h in a %}{{h}}=http://{{h}}:1,{% endfor %}\n"
    },
    "Fill it in": {"etcd.conf": "ETCD_NAME=a\nETCD_INITIAL_CLUSTER=\n"},
    "cannot bootstrap": {
        "etcd.conf": ENVIRONMENT
        + "ETCD_LISTEN_PEER_URLS=http://0.0.0.0:1\nETCD_INITIAL_ADVERTISE_PEER_URLS=http://e1:1\n"
    },
    "unsupported format": {"a.yml": "etcd:\n  initial_advertise_peer_urls: http://a:2380\n"},
    "Jinja": {"etcd.yml.j2": "initial-cluster: {{ members }}\n"},
    "DAEMON_ARGS": {"etcd.conf": ENVIRONMENT + 'DAEMON_ARGS="--force-new-cluster"\n'},
    "no other member": {"a.yaml": static_pod(1, "1", "existing")},
    "not applied": {"values.yaml": "etcd:\n  replicaCount: 3\n  args: [x]\n"},
    "no ID or address": {"m.txt": '{"header": {}, "members": [{"ID": 1, "peerURLs": []}]}'},
    "number of replicas is unknown": {
        "a.yaml": STATEFUL_SET.replace("replicas: 3", "replicas: ${N}").replace(
            "- --initial-cluster", "# "
        )
    },
    "no member that joined lists all": compose(
        command=f"{command(2, '12')} --initial-cluster-state=existing"
    ),
    "not a row": {"m.txt": MEMBERS[:-40]},
    "does not list the cluster's members": {"s.txt": STATUS.splitlines()[0]},
}


@pytest.mark.ci
@pytest.mark.parametrize("name", READ)
def test_parameters(tmp_path, name):
    files, expected = READ[name]
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == expected


def problems_of(path):
    try:
        return " ".join(map(str, configured("etcd", path).problems))
    except ConfigurationError as error:
        return str(error)


@pytest.mark.ci
@pytest.mark.parametrize("message", REJECTED)
def test_errors_have_a_location(tmp_path, message):
    (name,) = files = REJECTED[message]
    problems = problems_of(write(tmp_path, files) / name).replace(str(tmp_path), "")
    assert message in problems and f"/{name}:" in problems


@pytest.mark.parametrize("words", ["etcd grpc-proxy start", "etcdctl get a", "etcd --proxy on"])
def test_clients_and_proxies_are_not_members(tmp_path, words):
    files = {"compose.yaml": f"services:\n  a:\n    image: {IMAGE}\n    command: {words}\n"}
    assert not any(found.checks or found.problems for found in audited(write(tmp_path, files)))


def test_the_file_of_a_proxy_has_no_check(tmp_path):
    rows = audited(write(tmp_path, {"etcd.conf": ENVIRONMENT + "ETCD_PROXY=on\n"}))
    assert not any(row.checks or row.problems for row in rows)


@pytest.mark.parametrize("option", [{"ephemeral": "4"}, {"shared_hosts": "1,2/3,4"}])
def test_an_option_cannot_select_a_member_that_does_not_exist(tmp_path, option):
    with pytest.raises(ConfigurationError, match=r"a\.yml:\d+.*--set: "):
        configured("etcd", write(tmp_path, {"a.yml": YAML}) / "a.yml", **option)


@pytest.mark.parametrize(("keys", "guessed"), [({}, True), ({"network_mode": "host"}, False)])
def test_absent_members_are_a_guess_only_on_a_private_network(tmp_path, keys, guessed):
    services = {"e1": {"image": IMAGE, "command": command(1), **keys}}
    files = {"compose.yaml": f"services: {json.dumps(services)}"}
    (check,) = audited(write(tmp_path, files))[0].checks
    assert ("other files run e2, e3 on the same network" in check.spec.assumptions) == guessed


def test_an_unhealthy_endpoint_that_reports_its_status_cannot_commit(tmp_path):
    health = "e3:2379 is unhealthy: failed to commit proposal: context deadline exceeded\n"
    files = {"s.txt": STATUS.replace("false", "true", 1) + health}
    (prepared,) = audited(write(tmp_path, files))
    (down,) = (fact for fact in facts_of(prepared.target.cluster) if isinstance(fact, Down))
    assert down == Down(down.place, "e3:2379", "cannot commit", fix=INSPECT)


def test_several_members_with_discovery_are_the_whole_cluster(tmp_path):
    text = compose()["compose.yaml"].replace(
        f"-initial-cluster={listing()}", "--discovery-srv=example.com"
    )
    (check,) = audited(write(tmp_path, {"compose.yaml": text}))[0].checks
    assert check.values["nodes"] == 3
    assert "the discovery service lists exactly these members" in check.spec.assumptions


def test_the_size_of_a_kubeadm_cluster(tmp_path):
    assert not audited(write(tmp_path, kubeadm("etcd: {external: {endpoints: [a]}}")))
    assert audited(write(tmp_path, kubeadm("")))[0].checks[0].spec.single
    (check,) = audited(write(tmp_path, kubeadm("controlPlaneEndpoint: lb")))[0].checks
    assert [case["nodes"] for case in check.cases()] == [2, 3, 4, 5]


def test_other_operators_have_the_kind_cluster(tmp_path):
    assert not audited(write(tmp_path, resource("postgresql.cnpg.io", "size: 3", "Cluster")))


def test_malformed_chart_values_are_reported(tmp_path):
    write(tmp_path, {"values.yaml": "etcd:\n\treplicaCount: 3\n"})
    assert inventory(tmp_path).found.problems[0].location.line == 2


def test_discovery_leaves_the_size_open(tmp_path):
    text = "listen-peer-urls: http://0.0.0.0:2380\ndiscovery-srv: example.com\n"
    (check,) = audited(write(tmp_path, {"etcd.yml": text}))[0].checks
    assert [case["nodes"] for case in check.cases()] == [2, 3, 4, 5]


@pytest.mark.ci
@pytest.mark.parametrize(
    ("files", "rules"),
    [
        (compose(), []),
        (READ["kubeadm"][0], ["etcd/lists-only-itself", "etcd/known-bug"]),
        ({"a.yaml": static_pod(1, "1", "new")}, ["etcd/lists-only-itself"]),
        (compose("--listen-peer-urls=https://0.0.0.0:2380"), ["network/unreachable"]),
        (compose("--listen-peer-urls=http://0.0.0.0:2480"), ["network/unreachable"]),
        (
            {"compose.yaml": compose()["compose.yaml"].replace("//e2", "//localhost")},
            ["network/unreachable"] * 2,
        ),
        ({"a.yml": YAML + "data-dir: /tmp/etcd"}, ["storage/temporary-directory"]),
        (compose("--strict-reconfig-check=false"), ["etcd/strict-reconfig-check"]),
        (compose("--unsafe-no-fsync"), ["etcd/unsafe-no-fsync"]),
        (compose(image="quay.io/coreos/etcd:v3.4.23"), ["etcd/known-bug"]),
    ],
)
def test_warnings(tmp_path, files, rules):
    (check,) = audited(write(tmp_path, files))[0].checks
    assert [*map(family, notable(check.spec.diagnostics))] == rules


def table(header, rows):
    """What `etcdctl -w table` prints for the rows of the simple format."""
    lines = [f"| {line.replace(', ', ' | ')} |\n" for line in (header, *rows.splitlines())]
    border = "+----" * len(header.split(",")) + "+\n"
    return "".join([border, lines[0], border, *lines[1:], border])


def fields(*blocks):
    """What `etcdctl -w fields` prints."""
    return "".join(
        "".join(f'"{name}" : {json.dumps(value)}\n' for name, value in block.items()) + "\n"
        for block in blocks
    )


LIST_HEADER = "ID, STATUS, NAME, PEER ADDRS, CLIENT ADDRS, IS LEARNER"
STATUS_HEADER = (
    "ENDPOINT, ID, VERSION, DB SIZE, IS LEADER, IS LEARNER, "
    "RAFT TERM, RAFT INDEX, RAFT APPLIED INDEX, ERRORS"
)
WITH_LEARNER = f"{MEMBERS}4abcdef012, unstarted, , http://e4:2380, , true\n"
JSON_MEMBERS = [
    *({"ID": n, "name": f"e{n}", "peerURLs": [f"http://e{n}:2380"]} for n in (1, 2, 3)),
    {"ID": 4, "peerURLs": ["http://e4:2380"], "isLearner": True},
]
JSON_STATUS = [
    {
        "Endpoint": f"e{n}:2379",
        "Status": {"header": {"member_id": n}, "version": "3.5.9", "dbSize": 4096, "leader": 1},
    }
    for n in (1, 2, 3)
]
MEMBER_FIELDS = [
    {"ID": n, "Name": f"e{n}", "PeerURL": f"http://e{n}:2380", "IsLearner": n == 4}
    for n in (1, 2, 3, 4)
]
STATUS_FIELDS = [
    {
        "ClusterID": 7,
        "MemberID": n,
        "Version": "3.5.9",
        "DBSize": 4096,
        "Leader": 1,
        "Endpoint": f"e{n}:2379",
    }
    for n in (1, 2, 3)
]
THIRD_IS_DOWN = (
    '{"level":"warn","msg":"retrying of unary invoker failed","target":"e3:2379"}\n'
    "Failed to get the status of endpoint e3:2379 (context deadline exceeded)\n"
)
THREE_VOTERS = {
    "member list, simple": WITH_LEARNER,
    "member list, table": table(LIST_HEADER, WITH_LEARNER),
    "member list, json": json.dumps({"header": {"cluster_id": 7}, "members": JSON_MEMBERS}),
    "member list, fields": '"ClusterID" : 7\n"MemberID" : 1\n' + fields(*MEMBER_FIELDS),
    "endpoint status, table": table(STATUS_HEADER, STATUS),
    "endpoint status, json": json.dumps(JSON_STATUS),
    "endpoint status, fields": fields(*STATUS_FIELDS),
    "endpoint status, one down": table(STATUS_HEADER, STATUS.partition("e3")[0]) + THIRD_IS_DOWN,
}


@pytest.mark.parametrize("name", THREE_VOTERS)
def test_each_output_format_of_etcdctl_gives_the_voters(tmp_path, name):
    write(tmp_path, {"out.txt": THREE_VOTERS[name]})
    (check,) = configured("etcd", tmp_path / "out.txt").checks
    assert check.values["nodes"] == 3


@pytest.mark.parametrize(
    "peers",
    ["", "initial-cluster:\ndiscovery:\n", "initial-cluster: solo=http://localhost:2380,\n"],
    ids=["no list", "empty list", "trailing comma"],
)
def test_a_file_that_lists_no_peer_is_a_single_member(tmp_path, peers):
    text = f"name: solo\ndata-dir: /srv/etcd\nlisten-client-urls: http://localhost:2379\n{peers}"
    (check,) = configured("etcd", write(tmp_path, {"etcd.yml": text}) / "etcd.yml").checks
    assert check.spec.single


def test_a_unit_whose_member_list_is_a_placeholder_gives_no_verdict(tmp_path):
    unit = "[Service]\nExecStart=/opt/etcd --name e1 --initial-cluster ${peers}\n"
    problems = problems_of(write(tmp_path, {"etcd.service": unit}) / "etcd.service")
    assert "etcd.service:2" in problems and "peers" in problems


def test_an_unknown_image_with_a_member_list_is_assumed_to_pass_its_flags_on(tmp_path):
    flags = command(2).removeprefix("etcd ")
    (prepared,) = audited(write(tmp_path, compose(image="example/etcd", command=flags)))
    assert prepared.checks[0].values["nodes"] == 3
    assert unusual(prepared) == {}
    assert prepared.target.cluster.guesses
    assert "example/etcd passes its settings" in prepared.target.cluster.doubt


@pytest.mark.ci
def test_an_official_image_without_a_release_is_read(tmp_path):
    (prepared,) = audited(write(tmp_path, compose(image="quay.io/coreos/etcd:latest")))
    assert prepared.checks[0].values["nodes"] == 3 and not prepared.problems


@pytest.mark.ci
def test_a_claim_that_is_never_mounted_keeps_no_data(tmp_path):
    (stateful_set,) = (d for d in yaml.safe_load_all(STATEFUL_SET) if d["kind"] == "StatefulSet")
    stateful_set["spec"]["volumeClaimTemplates"] = [{"metadata": {"name": "unused"}}]
    (prepared,) = audited(write(tmp_path, {"a.yaml": yaml.safe_dump(stateful_set)}))
    assert unusual(prepared) == {"ephemeral": "true"}


@needs_corpus
def test_real_files():
    folder = SHARED / "etcd"
    for name in ("01.yml", "03.yml", "05.yml"):  # They list no peer.
        assert configured("etcd", folder / name).checks[0].spec.single
    assert "07.service:" in problems_of(folder / "07.service")  # The list is a placeholder.
    pods = SHARED / "deployments/06-pods-etcd/k8s-etcd.yaml"  # The claims are never mounted.
    assert unusual(configured("etcd", pods)) == {"ephemeral": "true"}


OUTPUTS = SHARED.parent / "probes/staging/outputs/etcd-3.4.23"


@needs_corpus
@pytest.mark.parametrize(
    "path",
    sorted([*OUTPUTS.glob("member-list*"), *OUTPUTS.glob("*-status*")]),
    ids=lambda path: path.name,
)
def test_real_output_has_three_voters(path):
    assert configured("etcd", path).checks[0].values["nodes"] == 3
