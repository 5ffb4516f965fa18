"""Zen2 settings, images, Helm values, operator resources and API output."""

import pytest

from splitbrain.systems.elasticsearch.names import INITIAL, INITIAL_MANAGERS, MINIMUM, SEEDS
from tests.support.systems import audited, family, judged, write
from tests.systems.elasticsearch.reading import (
    check_of,
    compose,
    eck,
    pod,
    read,
    refusal,
    warnings,
    zone,
)

LISTS, QUORUM = "initial_master_nodes", "minimum_master_nodes"
BITNAMI = {"ELASTICSEARCH_CLUSTER_HOSTS": "a,b;c", "ELASTICSEARCH_NODE_NAME": "@"}
CHART = "esJavaOpts: -Xmx1g\n"
CAT_NODES = """ip heap.percent ram.percent cpu load_1m load_5m load_15m node.role master name
10.0.0.1 30 60 2 0.1 0.2 0.3 cdfhilmrstw * a
10.0.0.2 30 60 2 0.1 0.2 0.3 cdfhilmrstw - b
10.0.0.3 30 60 2 0.1 0.2 0.3 mv - c
10.0.0.4 30 60 2 0.1 0.2 0.3 hs - d
"""


EMPTY_DIR = pod(volumes=[{"name": "elasticsearch-data", "emptyDir": {}}])
OPERATOR = """apiVersion: opensearch.opster.io/v1
kind: OpenSearchCluster
metadata: {name: logs}
spec:
  general: {version: 2.11.0}
  nodePools:
    - {component: managers, replicas: 3, roles: [cluster_manager], persistence: {emptyDir: {}}}
    - {component: data, replicas: 1, roles: [data]}
"""
READ = {
    "one list": (compose(), {"nodes": 3, LISTS: "all"}),
    "own name": (compose({INITIAL: "$${node.name}"}), {LISTS: "self"}),
    "different lists": (compose(last={INITIAL: "c"}), {LISTS: "all/all/3"}),
    "service name is no node name": (compose({"node.name": ""}), {LISTS: "0,0,0"}),
    "host name is the default": (compose({"node.name": ""}, hostname="@"), {LISTS: "all"}),
    "names are case-sensitive": (compose(last={"node.name": "C"}), {LISTS: "0,1,2"}),
    "equal names": (compose({"node.name": "a"}), {LISTS: "0"}),
    "addresses": (compose({INITIAL: "10.0.0.1,10.0.0.2:9300"}), {LISTS: "1,2"}),
    "leftover": (compose({SEEDS: "a,b,c,d", INITIAL: "a,b,c,d"}), {LISTS: "0,1,2,3"}),
    "add-on file": (compose({SEEDS: "main", INITIAL: "main"}), {"nodes": 4, LISTS: "4"}),
    "no list": (compose({INITIAL: ""}), {LISTS: "none", "formed": False}),
    "removed list": (
        compose({INITIAL: ""}, volumes=["./@:/usr/share/elasticsearch/data"]),
        {"formed": True},
    ),
    "no seeds": (compose({SEEDS: ""}), {"discovery": False}),
    "provider": (compose({SEEDS: "", "discovery.seed_providers": "file"}), {"discovery": True}),
    "no settings": (compose({SEEDS: "", INITIAL: ""}), {LISTS: "auto"}),
    "roles": (compose(last={"node.roles": '["data"]'}), {"nodes": 2}),
    "encoded name": (compose(last={"ES_SETTING_NODE_ROLES": "data"}), {"nodes": 2}),
    "tiebreaker": (compose(last={"node.roles": "master,voting_only"}), {"voting_only": "3"}),
    "legacy tiebreaker": (
        compose(last={"node.voting_only": "true"}, image="elasticsearch:7.5.0"),
        {"voting_only": "3"},
    ),
    "no shrinking": (
        compose({"cluster.auto_shrink_voting_configuration": "false"}),
        {"auto_shrink_voting_configuration": False},
    ),
    "data path": (compose(last={"path.data": "/tmp/d"}, tmpfs=["/tmp"]), {"ephemeral": "3"}),
    "option": (
        compose({INITIAL: ""}, command=["elasticsearch", "-E", f"{INITIAL}=a"]),
        {LISTS: "1"},
    ),
    "opensearch": (
        compose({INITIAL_MANAGERS: "a"}, image="opensearchproject/opensearch:2"),
        {LISTS: "1"},
    ),
    "bitnami 6": (compose(BITNAMI, image="bitnami/elasticsearch:6.8.2"), {QUORUM: 2}),
    "bitnami minimum": (
        compose(
            BITNAMI | {"ELASTICSEARCH_MINIMUM_MASTER_NODES": 1}, image="bitnami/elasticsearch:6"
        ),
        {QUORUM: 1},
    ),
    "bitnami 8": (
        compose(BITNAMI, {"ELASTICSEARCH_IS_DEDICATED_NODE": "yes"}, "bitnami/elasticsearch:8"),
        {"nodes": 2, LISTS: "0,1,2"},
    ),
    "pires": (
        compose({"NUMBER_OF_MASTERS": 2}, image="pires/docker-elasticsearch-kubernetes:6.3.2"),
        {QUORUM: 2},
    ),
    "chart": (CHART + "persistence: {enabled: false}", {"nodes": 3, "ephemeral": "all"}),
    "extraEnvs win": (
        f"{CHART}imageTag: 6.8.23\nextraEnvs: [{{name: {MINIMUM}, value: '1'}}]",
        {QUORUM: 1},
    ),
    "chart with a list of roles": (CHART + "roles: [master, data]", {"nodes": 3, LISTS: "all"}),
    "chart beats file": (f"esConfig: {{elasticsearch.yml: '{INITIAL}: x'}}", {LISTS: "all"}),
    "opensearch chart": ("opensearchJavaOpts: x\nsingleNode: true", {"nodes": 1}),
    "stable chart": (
        "appVersion: 6.8.6\nmaster: {replicas: 4}\ncluster: {env: {MINIMUM_MASTER_NODES: 2}}",
        {"nodes": 4, QUORUM: 2},
    ),
    "eck chart": ("eck-elasticsearch: {nodeSets: [{name: a, count: 2}]}", {"nodes": 2}),
    "eck": (
        eck({"count": 3}, {"count": 2, "config": {"node": {"roles": ["data"]}}, **EMPTY_DIR}, {}),
        {"nodes": 3, "ephemeral": "none", "ephemeral_copies": 2, "bootstrap_once": True},
    ),
    **{
        f"claim {name}": (
            eck({"count": 3, "volumeClaimTemplates": [{"metadata": {"name": name}}]}),
            {"ephemeral": lost},
        )
        for name, lost in (("data", "all"), ("elasticsearch-data", "none"))
    },
    "eck 6": (eck({"count": 5, **EMPTY_DIR}, version="6.8.0"), {QUORUM: 3, "ephemeral": True}),
    "operator": (OPERATOR, {LISTS: "none", "formed": True, "ephemeral": "all", "shard_copies": 1}),
    "array": (compose({SEEDS: '["a","b","c"]', INITIAL: '["a","b"]'}), {"nodes": 3, LISTS: "1,2"}),
    "bitnami chart": (
        "master: {masterOnly: false, replicaCount: 3, persistence: {enabled: false}}",
        {"nodes": 3, LISTS: "all", "ephemeral": "all", "ephemeral_copies": 2},
    ),
    "bitnami chart 6": ("image: {repository: bitnami/elasticsearch, tag: 6.8.0}", {QUORUM: 2}),
    "edited stock file": (
        compose(
            {INITIAL: ""},
            command=[
                "bash",
                "-c",
                f"echo '{INITIAL}: [b]' >> config/elasticsearch.yml; docker-entrypoint.sh",
            ],
        ),
        {LISTS: "2"},
    ),
    "generated name": (compose({INITIAL: "$${HOSTNAME}", "node.name": ""}), {LISTS: "self"}),
    "ansible role": (
        f"es_config: {{{SEEDS}: 'a,b,c', {INITIAL}: 'a,b,c'}}",
        {"nodes": 3, LISTS: "all"},
    ),
    "looked-up seed": (
        compose(
            {SEEDS: ""},
            command=["sh", "-c", f"elasticsearch -E{SEEDS}=$$(getent hosts a | cut -d' ' -f1)"],
        ),
        {"nodes": 3, "discovery": True},
    ),
    "HOSTNAME": (compose({"node.name": "$${HOSTNAME}"}, hostname="@"), {LISTS: "all"}),
    "cat nodes": (CAT_NODES, {"nodes": 3, "voting_only": "3", "formed": True}),
}
REFUSED = {
    "placeholder": "es_config: {discovery.seed_hosts: '{{ seeds }}'}",
    "take the brackets": compose({INITIAL: '["a"]'}, image="elasticsearch:7.5.0"),
    "autoscaling": "master: {masterOnly: true, autoscaling: {enabled: true}}",
    "contains duplicates": compose({INITIAL: "a,a"}),
    "is not allowed with discovery.type": compose({"discovery.type": "single-node"}),
    "removed in version 8": compose({MINIMUM: 2}),
    "removed in version 9": compose({"discovery.type": "zen"}, image="elasticsearch:9.0.1"),
    "must also have the master role": compose(last={"node.roles": "voting_only"}),
    "UNSET_LIST": compose({INITIAL: "${UNSET_LIST}"}),
    "UNSET_NAME": compose({"node.name": "${UNSET_NAME}"}),
    "UNSET_OPTIONS": compose(command=["elasticsearch", "${UNSET_OPTIONS}"]),
    "which is not here": compose(image="shop/elasticsearch:8"),
    "older than version 7": compose().replace("8.15.0", "6.8.0", 1),
    "envFrom": CHART + "envFrom: [{configMapRef: {name: x}}]",
    "extraVolumeMounts": CHART + "extraVolumeMounts: [{mountPath: /usr/share/elasticsearch/data}]",
    "a reference": f"{CHART}extraEnvs: [{{name: {INITIAL}, valueFrom: {{secretKeyRef: x}}}}]",
    "none of these nodes has the master role": CHART + "roles: [data]",
    "no master-eligible node runs here": CHART + "imageTag: 6.8.23\nroles: {master: false}",
    "no cluster has 201": f"{SEEDS}: a\ngateway.expected_master_nodes: 201",
    "imageTag is missing": "minimumMasterNodes: 1",
    "from 0 to 100": eck({"count": 10**9}),
    "should be an integer": eck({"count": "three"}),
    "no spec.nodeSets": eck(),
    "expected a row": CAT_NODES + "10.0.0.5 cut off",
}


@pytest.mark.ci
@pytest.mark.parametrize("name", READ)
def test_parameters(name):
    text, expected = READ[name]
    (values,) = check_of(text).cases()
    assert {key: values[key] for key in expected} == expected


@pytest.mark.ci
@pytest.mark.parametrize("problem", REFUSED)
def test_no_verdict(problem):
    message = refusal(REFUSED[problem])
    assert message.startswith("n1.yml:") and problem in message


def test_an_option_for_the_list_does_not_hide_missing_seed_hosts():
    assert check_of(compose({SEEDS: ""}), initial_master_nodes="all").values["discovery"] is False


def test_shrinking_can_be_disabled_at_run_time():
    output = '{"persistent": {"cluster.auto_shrink_voting_configuration": "false"}}'
    assert check_of(compose(), output).values["auto_shrink_voting_configuration"] is False


def test_a_failed_request_leaves_the_state_unknown():
    reply = '{"error": {"root_cause": [{"type": "security_exception"}]}, "status": 403}'
    assert "this request failed" in refusal(CAT_NODES + reply)


def test_a_file_beside_services_may_stand_for_any_number_of_voters():
    (choice,) = check_of(compose({INITIAL: "a"}), f"{SEEDS}: a").spec.unspecified
    assert "do not give the replica count" in choice.why


@pytest.mark.parametrize(("given", "warns"), [({}, True), ({"ephemeral": False}, False)])
def test_an_option_for_the_storage_replaces_the_warning_of_zen(given, warns):
    spec = check_of(eck({"count": 3, **EMPTY_DIR}, version="6.8.0"), **given).spec
    assert any("half of the voters" in d.message for d in spec.diagnostics) is warns


def test_a_list_that_names_another_node_implies_at_least_two():
    cases = check_of(f"node.name: b\n{SEEDS}: a\n{INITIAL}: a").cases()
    assert [(case["nodes"], case[LISTS]) for case in cases] == [(2, "2"), (3, "2")]


@pytest.mark.release
def test_a_lone_container_with_seed_hosts_needs_a_list():
    text = f"services:\n  a:\n    image: elasticsearch:7.17.0\n    environment:\n      {SEEDS}: a\n"
    assert judged(read(text)).exit_code == 12
    assert check_of(f"{text}      node.name: a\n      {INITIAL}: a").spec.single


def test_warnings():
    assert "a restart loses all indices" in warnings(eck({"count": 1, **EMPTY_DIR}))
    assert not warnings(eck({"count": 1}))
    assert "ignored since version 7" in warnings(
        compose({MINIMUM: 2}, image="elasticsearch:7.17.0")
    )
    assert "lists x: not the node.name" in warnings(compose({INITIAL: "a,b,x"}))
    assert "emptyDir" in warnings(OPERATOR)
    target = read(OPERATOR).target
    assert target.system.product(target.cluster) == "OpenSearch"


@pytest.mark.ci
def test_other_programs_of_the_stack_are_no_nodes(tmp_path):
    files = {
        "logstash.yml": "node.name: a\npath.data: /x\nxpack.monitoring.elasticsearch.hosts: [es]",
        "opensearch.yml.example": "plugins.security.nodes_dn: [a]",
        "kibana.yml": "node.roles: [ui]\nelasticsearch.hosts: [es]",
        "modules.d/elasticsearch.yml": "- module: elasticsearch\n  period: 10s",
        "compose.yml": "services:\n  e: {image: bitnami/elasticsearch-exporter}\n"
        "  c: {image: 'elasticsearch:8.1.0', command: bin/elasticsearch-certutil ca}",
    }
    assert not audited(write(tmp_path, files))


def test_replicas_of_a_single_node_are_separate_clusters():
    variables = f"[{{name: discovery.type, value: single-node}}, {{name: {INITIAL}, value: ''}}]"
    assert check_of(f"{CHART}extraEnvs: {variables}").values[LISTS] == "self"


@pytest.mark.release
@pytest.mark.parametrize("version", ["6.8.0", "8.15.0"])
@pytest.mark.parametrize(
    ("counts", "status"),
    [((1, 1, 1), "holds"), ((2, 1), "warning"), ((2, 2, 1), "holds"), ((3, 2), "warning")],
)
def test_a_zone_with_a_majority_is_a_single_point_of_failure(version, counts, status):
    (table,) = judged(read(eck(*map(zone, "xyz", counts), version=version))).tables
    cells = {(cell.scenario, cell.question): cell.status for cell in table.cells}
    assert cells["host-down", "availability"] == status
    assert {*cells.values()} <= {"holds", "known limit", status}


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "rule"),
    [
        ("no list", "never-forms"),
        ("no seeds", "never-forms"),
        ("no settings", "separate-bootstrap"),
        ("different lists", "separate-bootstrap"),
        ("data path", "ephemeral-storage"),
    ],
)
def test_errors_have_a_trace_and_a_verified_fix(name, rule):
    (table,) = judged(read(READ[name][0])).tables
    assert (table.exit_code, table.findings[0].diagnostic.rule) == (12, f"elasticsearch/{rule}")
    assert table.findings[0].trace and table.fix


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (compose({"network.host": "_local_"}), "is a loopback address"),
        (compose({"network.host": "localhost", "transport.host": "0.0.0.0"}), ""),
        (compose({SEEDS: "a:9200,b:9200"}), "the HTTP port"),
        (compose({SEEDS: "a:9200,b"}), "listens on 9300"),
        (compose({SEEDS: "localhost"}), "lists only loopback"),
        (compose(last={"cluster.name": "logs"}), "lacks the cluster.name"),
        (f"{SEEDS}: [10.0.0.1, 10.0.0.2, 10.0.0.3]", "network.host is not set"),
    ],
)
def test_unreachable_nodes(text, problem):
    found = [
        d.message for d in check_of(text).spec.diagnostics if family(d) == "network/unreachable"
    ]
    assert [problem in message for message in found] == [True] * bool(problem)


def test_nodes_that_list_each_other_need_one_cluster_name(tmp_path):
    (cluster,) = audited(write(tmp_path, {"compose.yaml": compose({"cluster.name": "@"})}))
    assert "must be the same on every node" in cluster.problems[0].message


@pytest.mark.ci
@pytest.mark.parametrize(
    ("archives", "version"), [("2.4.6", "2.x"), ("2.4.6 6.8.0", None), ("7.1.0", None)]
)
def test_the_version_of_a_package(tmp_path, archives, version):
    script = "".join(f"dpkg -i elasticsearch-{name}.deb\n" for name in archives.split())
    files = {"install.sh": script, "conf/elasticsearch.yml": f"{MINIMUM}: 2"}
    assert audited(write(tmp_path, files))[0].checks[0].values.get("version") == version


def test_opensearch_is_named_without_a_verdict(tmp_path):
    (cluster,) = audited(write(tmp_path, {"compose.yaml": compose(image="shop/opensearch:2")}))
    assert cluster.problems and judged(cluster).system == "OpenSearch"


def test_a_script_for_each_role(tmp_path):
    script = f"cat > /etc/elasticsearch.yml <<E\ncluster.name: x\n{SEEDS}: [a, b, c]\n%s\nE\n"
    files = {
        "data.sh": script % "node.roles: [data]",
        "master.sh": script % f"{INITIAL}: [a, b, c]",
    }
    (cluster,) = audited(write(tmp_path, files))
    assert cluster.checks[0].values["nodes"] == 3


@pytest.mark.ci
def test_the_bootstrap_list_joins_the_files_of_nodes_without_seed_hosts(tmp_path):
    head, *services = compose({SEEDS: "", "discovery.seed_providers": "file"}).splitlines()
    files = {f"node{n}.yml": f"{head}\n{service}\n" for n, service in enumerate(services)}
    assert [p.target.cluster.size for p in audited(write(tmp_path, files))] == [3]


@pytest.mark.parametrize(
    ("name", "group", "lists"),
    [
        ("ansible_fqdn", "groups.all", ["all"]),
        ("ansible_fqdn", "[inventory_hostname]", ["self"]),
        ("inventory_hostname", "groups.all", []),
    ],
)
def test_gathered_host_names(tmp_path, name, group, lists):
    entries = f"[{{% for h in {group} %}}'{{{{ hostvars[h].ansible_fqdn }}}}',{{% endfor %}}]"
    files = {
        "hosts": "[es]\n10.0.0.1\n10.0.0.2\n10.0.0.3\n",
        "site.yml": "- hosts: all\n  tasks:\n  - template: src=es.j2 dest=/etc/elasticsearch.yml\n",
        "es.j2": f"cluster.name: x\nnode.name: {{{{ {name} }}}}\n"
        f"{SEEDS}: {entries}\n{INITIAL}: {entries}\n",
    }
    (cluster,) = audited(write(tmp_path, files))
    assert [check.values[LISTS] for check in cluster.checks] == lists


def test_a_project_for_each_node_on_one_address(tmp_path):
    shared = {SEEDS: "10.0.0.1:9301,10.0.0.1:9302", "network.publish_host": "10.0.0.1"}
    head, *services = compose(shared | {"cluster.name": "x"}).splitlines()
    files = {f"n{n}/compose.yml": f"{head}\n{service}\n" for n, service in enumerate(services)}
    assert [p.target.cluster.size for p in audited(write(tmp_path, files))] == [3]


@pytest.mark.ci
def test_files_that_the_distribution_ships_are_no_nodes(tmp_path):
    files = {
        "compose.yaml": compose(),
        "elasticsearch-plugins.example.yml": "plugins:\n  - id: analysis-icu\n",
        "image/docker-entrypoint.sh": 'exec elasticsearch "$@"\n',
    }
    assert len(audited(write(tmp_path, files))) == 1


def test_voters_on_one_host_fail_together():
    check = check_of(f"{SEEDS}: ['a:9300', 'a:9301', 'b:9300']\n{INITIAL}: [x, y, z]\n")
    assert (check.values["nodes"], check.values["hosts"]) == (3, "1,2")


def test_an_override_file_without_its_base_gives_no_verdict():
    text = f"services:\n  elasticsearch:\n    environment: ['{SEEDS}=a,b', '{INITIAL}=a,b']\n"
    assert "neither an image nor a build" in refusal(text)
