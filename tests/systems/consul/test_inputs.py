"""From Consul's files, flags, images, chart and output to the parameters of the model."""

import json

import pytest

from tests.support.places import SHARED
from tests.support.systems import audited, configured, inventory, needs_corpus, notable, write
from tests.systems.consul.inputs import AGENT, SERVER, chart, compose, server, three

PEERS = """Node  ID  Address        State     Voter  RaftProtocol
a     1   10.0.0.1:8300  leader    true   3
b     2   10.0.0.1:8310  follower  true   3
c     3   10.0.0.2:8300  follower  true   3
d     4   10.0.0.3:8300  follower  false  3
"""


def problems(path):
    return [*inventory(path).found.problems, *(p for c in audited(path) for p in c.problems)]


MOUNT = {"volumes": ["./conf:/consul/config"]}
LOCAL = {"environment": {"CONSUL_LOCAL_CONFIG": '{"bootstrap_expect": 2}'}}
UNIT = "[Service]\nExecStart=/usr/bin/consul agent -config-dir=/etc/consul.d/ -bootstrap-expect=5\n"
BITNAMI = {"image": "bitnami/consul:1.21"}
EXPECTS = {"environment": {"CONSUL_BOOTSTRAP_EXPECT": "3", "CONSUL_RETRY_JOIN": "c1"}}
SIZES = {
    "bitnami": (compose(None, None, None, **BITNAMI, **EXPECTS), 3, "3"),
    "bitnami-default": (compose(None, None, None, **BITNAMI), 3, "1"),
    "bitnami-local-config": (compose(None, None, None, **BITNAMI, **LOCAL), 3, "2"),
    "bitnami-own-file": (
        compose(None, None, **BITNAMI, **EXPECTS, volumes=["./c:/opt/bitnami/consul/conf"])
        | {"c/consul.json": '{"data_dir": "/d"}'},
        2,
        "0",
    ),
    "bitnami-chart": ({"values.yaml": "consul: {replicaCount: 5}"}, 5, "5"),
    "unmarked-values": ({"consul/values.yaml": "server: {replicas: 2}"}, 2, "2"),
    "quoted-braces": (
        chart("""replicas: 3\n  extraConfig: '{"domain": "{{ "{{" }}a}}"}'"""),
        3,
        "3",
    ),
    "federation": (
        chart("replicas: 3\n  extraVolumes: [{load: true, items: [{key: serverConfigJSON}]}]"),
        3,
        "3",
    ),
    "subchart": ({"values.yaml": "consul:\n  server: {replicas: 5}"}, 5, "5"),
    "chart-default": ({"values.yaml": "global: {image: 'consul:1.20.0'}"}, 1, "1"),
    "old-chart-default": (chart("image: consul:1.10.0"), 3, "3"),
    "folder-per-host": (
        {"a/s.hcl": SERVER.replace("3", "2") + 'retry_join = ["b", "c"]', "b/x": "", "c/x": ""},
        3,
        "2",
    ),
    "clients": (compose(f"{AGENT} -bootstrap", AGENT, AGENT, "agent -join c1"), 3, "1,0,0"),
    "local-config": (three("", **LOCAL, **MOUNT) | {"conf/a.hcl": SERVER}, 3, "2"),
    "later-file": (three("", **LOCAL, **MOUNT) | {"conf/z.hcl": SERVER}, 3, "3"),
    "skipped-file": (three("", **MOUNT) | {"conf/a.hcl": SERVER, "conf/z.md": "!"}, 3, "3"),
    "flag-over-file": (three(**LOCAL), 3, "3"),
    "fragment-over-flag": (three("-hcl bootstrap_expect=2 -bootstrap-expect=3"), 3, "2"),
    "entry-point-adds-nothing": (compose(*[f"consul {AGENT} -data-dir=/d"] * 3, **LOCAL), 3, "0"),
    "read-replica": (compose(f"{AGENT} -bootstrap", AGENT, f"{AGENT} -read-replica"), 3, "1,0,0"),
    "too-few": (compose(*[f"{AGENT} -bootstrap-expect=3"] * 2), 2, "3"),
    "one-host-of-three": (compose("agent -server -bootstrap-expect=3 -join=10.0.0.2"), 3, "3"),
    "first-host-of-three": (
        compose("agent -server -bootstrap-expect=3", network_mode="host"),
        3,
        "3",
    ),
    "progrium": (compose("-server -bootstrap", image="progrium/consul"), 1, "1"),
    "gliderlabs": (compose("-bootstrap", image="gliderlabs/consul-server"), 1, "1"),
    "before autopilot": (three("-bootstrap-expect=3", image="consul:0.7.5"), 3, "3"),
    "client command": (compose(f"{AGENT} -bootstrap", "connect envoy", "keygen"), 1, "1"),
    "dev-image": ({"Dockerfile": 'FROM alpine\nCMD ["consul", "agent", "-dev"]'}, 1, "1"),
    "one-in-dev-mode": (compose("agent -dev -bootstrap-expect=1"), 1, "1"),
    "one-in-bootstrap-mode": (compose("agent -server -bootstrap -bootstrap-expect=1"), 1, "1"),
    "dev": (compose("agent -dev"), 1, "1"),
    "sockaddr": (server('bind_addr = "{{ GetPrivateIP }}"'), 3, "3"),
    "shared-file": (server('bootstrap_expect = 1\nretry_join = ["a", "b", "c"]'), 3, "1"),
    "list-without-itself": (
        server(
            'bootstrap_expect = 2\nbind_addr = "10.0.0.1"\nretry_join = ["10.0.0.2", "10.0.0.3"]'
        ),
        3,
        "2",
    ),
    "directory": (
        {
            "consul.d/a.hcl": 'node_name = "a"\nretry_join = ["a", "b"]',
            "consul.d/b.hcl": SERVER,
            "consul.d/c.json": '{"bootstrap_expect": 2, "retry_join": ["c", "d"]}',
        },
        4,
        "2",
    ),
    "file-per-server": ({f"{n}.hcl": f'{SERVER}node_name = "{n}"' for n in "abcd"}, 4, "3"),
    "common-file": (server("") | {f"{n}.hcl": f'node_name = "{n}"' for n in "abcd"}, 4, "3"),
    "systemd": ({"consul.service": UNIT, "consul.d/consul.hcl": SERVER}, 5, "5"),
    "chart": (chart("replicas: 3\n  extraConfig: '{\"bootstrap_expect\": 1}'"), 3, "1"),
}


@pytest.mark.ci
@pytest.mark.parametrize(("files", "nodes", "expect"), SIZES.values(), ids=SIZES)
def test_size_and_bootstrap(tmp_path, files, nodes, expect):
    assert not problems(write(tmp_path, files))
    (prepared,) = audited(tmp_path)
    (check,) = prepared.checks
    assert (check.values["nodes"], check.values["bootstrap_expect"]) == (nodes, expect)
    assert bool(check.spec.single) == (nodes == 1)


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (three(image="consul:1.15"), {"pre_vote": False}),
        (server("raft_prevote_disabled = true"), {"pre_vote": False}),
        (server("leave_on_terminate = true"), {"leave_on_terminate": True, "pre_vote": True}),
        (server("skip_leave_on_interrupt = false"), {"leave_on_terminate": True}),
        (server("autopilot { cleanup_dead_servers = false }"), {"cleanup_dead_servers": False}),
        (server("autopilot { min_quorum = 3 }"), {"min_quorum": 3}),
        ({"consul.yaml": "replicaCount: 2\npersistence: {enabled: false}"}, {"ephemeral": "1,2"}),
        (
            {"a.sh": f"CONSUL_VERSION=1.9.4\nconsul {AGENT} -bootstrap-expect 3"},
            {"pre_vote": False},
        ),
        (three(tmpfs="/consul/data"), {"ephemeral": "1,2,3"}),
        (three(tmpfs="/d", environment={"CONSUL_DATA_DIR": "/d"}), {"ephemeral": "1,2,3"}),
        ({"peers.txt": PEERS}, {"nodes": 3, "formed": True, "voters_per_host": 2}),
        (server("bootstrap_expect = 5") | {"peers.txt": PEERS}, {"nodes": 3, "formed": True}),
    ],
)
def test_parameters(tmp_path, files, expected):
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.checks[0].values.items() >= expected.items()


@pytest.mark.ci
@pytest.mark.parametrize(
    ("files", "line", "message"),
    [
        (server("bootstrap = true"), 2, "mutually exclusive"),
        (server("server = false"), 2, "requires 'server = true'"),
        (server("bootstrap_expect = -1"), 4, "cannot be negative"),
        (server("bootstrap_expect = 999999"), 4, "1 to 100 servers"),
        (server("bootstrap_expect = {{ size }}"), 4, "render it first"),
        (server("boostrap = true"), 4, "did you mean bootstrap"),
        (server("performance { raft_multiplier = 11 }"), 4, "1 to 10"),
        (
            server('autopilot { redundancy_zone_tag = "az" }\nnode_meta { az = "a" }'),
            4,
            "not modelled",
        ),
        (server('bootstrap_expect = 1\nretry_join = ["provider=aws"]'), 4, "how many servers"),
        (server("ports {"), 4, "not valid HCL"),
        ({"consul.d/a.hcl": SERVER, "consul.d/b.json": "{\n,"}, 2, "not valid JSON"),
        (three("-config-dir=/etc/consul"), 2, "not here"),
        (compose(None, **BITNAMI, environment={"CONSUL_AGENT_MODE": "x"}), 2, "server or client"),
        (
            compose(None, **BITNAMI, environment={"CONSUL_LOCAL_CONFIG_FILE": "/x"}),
            2,
            "not applied",
        ),
        ({"consul.yaml": "replicaCount: 3\nargs: [x]"}, 2, "not applied"),
        (three("-bootstrap false"), 2, "not a flag"),
        (three("-bootstrap-expect"), 2, "needs an argument"),
        (three(image="example/consul"), 2, "start script"),
        (three("-hcl leave_on_terminate=true", image="consul:0.7.5"), 2, "not modelled"),
        (compose("-server -bootstrap"), 2, "start with agent"),
        (compose(*[AGENT] * 4) | {"peers.txt": PEERS}, 2, "separate cluster"),
        (
            server('bootstrap_expect = 1\nretry_join = ["a", "b", "c", "d"]')
            | {"peers.txt": PEERS},
            2,
            "3 of the 4",
        ),
        (chart("replicas: a: b"), 4, "not valid YAML"),
        (chart("storage: 1Gi"), 3, "replicas is not set"),
        (chart("replicas: 3\n  bootstrapExpect: 1"), 5, "chart rejects"),
        (chart("replicas: 3\n  extraVolumes: [{load: true}]"), 5, "further settings"),
        ({"peers.txt": PEERS + "e 5"}, 6, "expected node"),
        ({"peers.txt": PEERS.splitlines()[0]}, 1, "has no voter"),
        (server("read_replica = true"), 1, "the voters are not here"),
        ({"main.tf": '\ncommand = "consul agent -server"'}, 2, "does not read"),
    ],
)
def test_no_verdict(tmp_path, files, line, message):
    first = problems(write(tmp_path, files))[0]
    assert message in first.message and first.location.line == line


@pytest.mark.parametrize(
    "files",
    [
        compose("agent -retry-join=elsewhere", "consul kv put a b"),
        {"nomad.hcl": 'data_dir = "/n"\nserver {\nbootstrap_expect = 1\n}\nconsul {}'},
        {"vault.hcl": 'storage "raft" {\nretry_join = [{a = "consul"}]\n}'},
        chart("enabled: false"),
        {"consul/vault.yaml": "server:\n  ha: {replicas: 3}"},
        {"consul/application.yaml": "server: {port: 80}"},
    ],
)
def test_clients_and_other_programs_are_ignored(tmp_path, files):
    assert not audited(write(tmp_path, files))
    assert not problems(tmp_path)


@pytest.mark.ci
def test_lists_of_peers_must_agree(tmp_path):
    write(tmp_path, {"a.txt": PEERS, "b.txt": PEERS.replace("false", "true")})
    assert any("these voters differ" in problem.message for problem in problems(tmp_path))


def test_datacenters_are_separate_clusters(tmp_path):
    files = compose(*(f"agent -server -bootstrap -datacenter={name}" for name in "ab"))
    assert [p.checks[0].values["nodes"] for p in audited(write(tmp_path, files))] == [1, 1]


@pytest.mark.ci
def test_servers_without_joins_may_never_meet(tmp_path):
    (prepared,) = audited(write(tmp_path, compose(*["agent -server -bootstrap-expect=3"] * 3)))
    assert [case["joined"] for case in prepared.checks[0].cases()] == [True, False]


def test_given_size_applies_to_a_shared_file(tmp_path):
    write(tmp_path, server("bootstrap_expect = 1"))
    (check,) = configured("consul", tmp_path / "consul.hcl", nodes=3).checks
    assert check.values["bootstrap_expect"] == "1" and not check.spec.single


def test_the_raft_configuration_of_the_http_api_gives_the_voters(tmp_path):
    servers = [
        {"ID": f"{n}", "Node": f"s{n}", "Address": f"s{n}:8300", "Leader": n == 1, "Voter": n < 4}
        for n in (1, 2, 3, 4)
    ]
    (prepared,) = audited(write(tmp_path, {"raft.json": json.dumps({"Servers": servers})}))
    assert prepared.checks[0].values["nodes"] == 3 and not problems(tmp_path)


@pytest.mark.ci
def test_a_server_in_bootstrap_mode_without_joins_is_alone(tmp_path):
    text = 'server = true,\nbootstrap = true\ndata_dir = "/opt/consul"\n'
    (prepared,) = audited(write(tmp_path, {"consul.hcl": text}))
    assert prepared.checks[0].values["nodes"] == 1 and not problems(tmp_path)


def test_the_file_of_a_client_has_no_check(tmp_path):
    text = '{"data_dir": "/opt/consul", "retry_join": ["provider=gce tag_value=servers"]}'
    write(tmp_path, {"consul/agent.hcl": text})
    assert not any(prepared.checks for prepared in audited(tmp_path))
    assert not problems(tmp_path)


def test_a_drop_in_of_a_client_has_no_check(tmp_path):
    write(tmp_path, {"consul.d/a.hcl": 'server = false\nretry_join = ["a"]\ndata_dir = "/d"\n'})
    assert not audited(tmp_path)


def test_an_invalid_gossip_key_in_a_file_that_nothing_starts_is_a_warning(tmp_path):
    (prepared,) = audited(write(tmp_path, server('encrypt = "fill-me-in"')))
    found = {d.rule: d.severity for d in prepared.checks[0].spec.diagnostics}
    assert found["startup/invalid-key"] == "warning"


def test_a_template_that_prints_the_joins_as_one_value_gives_no_verdict(tmp_path):
    text = "server = true\nbootstrap_expect = {{ count }}\nretry_join = [{{ addresses }}]\n"
    write(tmp_path, {"consul.hcl.j2": text})
    assert problems(tmp_path) and not any(prepared.checks for prepared in audited(tmp_path))


@needs_corpus
@pytest.mark.parametrize(
    ("name", "sizes", "refused"),
    [
        ("files/consul/01.hcl", [1], False),  # bootstrap mode, and no join
        ("files/consul/03.json", [3], False),  # three expected, and three listed
        ("files/consul/05.hcl", [], False),  # a client
        ("files/consul/07.j2", [], True),  # the template chooses the role
        ("probes/staging/outputs/consul-1.7.3/raft-list-peers.txt", [3], False),
        ("probes/staging/outputs/consul-1.7.3/raft-configuration.json", [3], False),
    ],
)
def test_real_files(tmp_path, name, sizes, refused):
    write(tmp_path, {name: (SHARED.parent / name).read_text()})
    assert [check.values["nodes"] for p in audited(tmp_path) for check in p.checks] == sizes
    assert bool(problems(tmp_path)) == refused


KEY = "-encrypt=" + "A" * 21
PLAIN = f"{AGENT} -bootstrap-expect=3"


def per_host(extra):
    text = f'{SERVER}retry_join = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]\n'
    return {f"h{n}/c.hcl": f'{text}bind_addr = "10.0.0.{n}"\n{extra.format(n)}' for n in "123"}


@pytest.mark.ci
@pytest.mark.parametrize(
    ("files", "message"),
    [
        (three(f"{KEY}A=="), None),
        (per_host('node_name = "n{}"'), None),
        (compose(PLAIN, PLAIN, f"{PLAIN} {KEY}A=="), "gossip key"),
        (compose(*(f"{PLAIN} {KEY}{end}==" for end in "AAQ")), "gossip key"),
        (server("leave_on_terminate = true"), "stops gracefully"),
        (compose(f"{AGENT} -bootstrap", AGENT, AGENT), "bootstrap mode"),
        (three("-node=a"), "same node_name"),
        (per_host('node_name = "a"'), "same node_name"),
        (three("-node-id=a"), "same node_id"),
        (three("-bind=127.0.0.1"), "loopback"),
        (compose(*[PLAIN.replace("c1", "c1:8500")] * 3), "does not speak gossip"),
        (server('data_dir = "/tmp/consul"'), "/tmp"),
    ],
)
def test_findings_outside_the_model(tmp_path, files, message):
    (prepared,) = audited(write(tmp_path, files))
    found = [d.message for d in notable(prepared.checks[0].spec.diagnostics)]
    assert message in found[0] if message else not found


@pytest.mark.parametrize(
    "files", [compose(PLAIN, PLAIN, f"{PLAIN} -datacenter=b"), per_host('datacenter = "d{}"')]
)
def test_servers_cannot_join_across_datacenters(tmp_path, files):
    (prepared,) = audited(write(tmp_path, files))
    assert "cannot join each other" in prepared.problems[0].message


def test_a_backslash_in_a_compose_command_does_not_join_lines(tmp_path):
    text = "services:\n  a:\n    image: consul\n    command: |\n      agent \\\n      -server\n"
    (cluster,) = audited(write(tmp_path, {"compose.yaml": text}))
    assert "not a flag" in str(cluster.problems)


def test_releases_that_share_a_template_have_a_row_each(tmp_path):
    release = 'chart = "consul"\nvalues = [templatefile("v.tpl", { dc = each.key })]'
    files = {
        "main.tf": f'resource "helm_release" "a" {{\nfor_each = toset(["a", "b"])\n{release}\n}}',
        "v.tpl": "global:\n  datacenter: ${dc}\nserver:\n  replicas: 3\n",
    }
    assert [c.target.cluster.name for c in audited(write(tmp_path, files))] == ["a", "b"]
