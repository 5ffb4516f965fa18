"""The checks that follow from `elasticsearch.yml` before version 7."""

import json

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from splitbrain.errors import ConfigurationError
from splitbrain.systems.elasticsearch.names import HOSTS, INITIAL, MASTER, MINIMUM
from splitbrain.systems.elasticsearch.nodes import eligible
from splitbrain.systems.elasticsearch.settings import SCHEMA
from splitbrain.systems.elasticsearch.voters import count
from tests.support.systems import configured, judged
from tests.systems.elasticsearch.reading import check_of, read, refusal, unspecified, warnings

#: Settings that only versions 5 and 6, or only older ones, accept.
NEW, OLD = "node.ingest: true\n", "bootstrap.mlockall: true\n"
TWO, NAMED = f"{HOSTS}: [a, b]\n", "node.name: a\n"


def size(*texts):
    found = count(read(*texts).target.cluster.nodes)
    return found.least, found.most


@pytest.mark.release
@pytest.mark.parametrize(
    ("files", "without", "setting", "with_it"),
    [
        ((NEW + TWO,), 12, f"{MINIMUM}: 2", 0),
        ((NEW,), 20, f"{HOSTS}: [a, b]", 12),
        ((NEW + NAMED, NEW + "node.name: b\n"), 12, "node.master: false", 20),
        ((OLD + NAMED, OLD + "node.name: b\n"), 12, "node.client: true", 20),
        ((NEW + TWO,), 12, "discovery.type: single-node", 20),
        ((OLD + TWO,), 12, "node.local: true", 20),
        ((OLD + TWO,), 12, "node.mode: local", 20),
        ((NEW,), 20, "gateway.expected_master_nodes: 2", 12),
        ((NEW,), 20, "gateway.expected_nodes: 1", 0),
        ((NEW,), 20, "gateway.recover_after_master_nodes: 2", 12),
        ((NEW + f"{HOSTS}: 10.0.0.2\n",), 20, "network.host: 10.0.0.1", 12),
        ((NEW + f"{HOSTS}: 'a, a:9500'\n",), 12, "transport.tcp.port: 9500", 20),
    ],
)
def test_a_setting_alone_changes_the_verdict(files, without, setting, with_it):
    assert judged(read(*files, version="6.x")).exit_code == without
    assert judged(read(*files[:-1], files[-1] + setting, version="6.x")).exit_code == with_it


def test_rejoin_on_master_gone_is_a_parameter_only_if_it_is_off():
    """The row `third-node-counted-twice` of the catalogue shows the consequence."""
    text = f"{HOSTS}: a, b, c\n{MINIMUM}: 2\ndiscovery.zen.rejoin_on_master_gone: "
    assert "rejoin_on_master_gone" not in check_of(text + "true").values
    assert check_of(text + "false").values["rejoin_on_master_gone"] is False


@pytest.mark.parametrize(
    ("entries", "nodes"),
    [
        ("[a, b, c]", (3, 3)),
        ("a, b:9300,c", (3, 3)),
        ("['a', 'A:9300', 'a:', b]", (2, 4)),
        ("[a:9300, a:9301, a:9302]", (3, 3)),
        ("['[::1]:9300', '[fe80::1]', 10.0.0.1]", (3, 3)),
        ("[localhost, 127.0.0.1, '[::1]']", (1, None)),
        ("['a:9300-9305', 'b:[9300-9400]', 'c[9300-9400]', 'd[9300]']", (4, 4)),
        ("[es-1.no-such-domain.invalid]", (1, None)),
        ("[]", (1, None)),
        ("[None]", (1, None)),
        ("['', 'null']", (1, None)),
        ("[host1, 'host2:port']", (1, None)),
        ("[a, None, b, '']", (2, 4)),
    ],
)
def test_seed_hosts_give_the_size(entries, nodes):
    assert size(f"{HOSTS}: {entries}") == nodes


@pytest.mark.parametrize(
    ("own", "hosts", "nodes"),
    [
        ("network.host: 10.0.0.1", "10.0.0.2, 10.0.0.3", (3, 3)),
        ("network.host: 10.0.0.2", "10.0.0.2, 10.0.0.3", (2, 2)),
        ("network.host: 0.0.0.0", "10.0.0.2, 10.0.0.3", (2, 2)),
        ("network.host: [_local_, _site_]", "10.0.0.2, 10.0.0.3", (2, 2)),
        ("network.host: 10.0.0.1", "es-2, es-3", (2, 2)),
        ("network.publish_host: es-1", "es-2, es-3", (3, 3)),
        ("network.host: 10.0.0.1", "127.0.0.1, 10.0.0.1, 10.0.0.2", (2, 2)),
        ("network.host: 10.0.0.1\nnode.master: false", "10.0.0.2, 10.0.0.3", (2, 2)),
        ("transport.tcp.port: 9300", "localhost:9301, localhost:9302", (3, 3)),
        ("transport.tcp.port: 9301", "localhost:9301, localhost:9302", (2, 2)),
        ("node.name: es-1", "es-2.lan, es-3.lan", (2, 3)),
        ("node.name: es-1", "es-1.lan, es-3.lan", (2, 2)),
        ("node.name: node-1", "es-2, es-3", (2, 2)),
    ],
)
def test_the_node_itself_may_not_be_listed(own, hosts, nodes):
    assert size(f"{own}\n{HOSTS}: {hosts}\n{MINIMUM}: 2") == nodes


@pytest.mark.parametrize(
    ("text", "votes"),
    [
        ("node.data: true", True),
        ("node: {master: no, data: yes}", False),
        ("node.client: true", False),
        ("node.client: false", True),
        # DiscoveryNode.masterNode looks at node.client only where node.master is not set.
        ("node.master: true\nnode.client: true", True),
    ],
)
def test_master_eligibility(text, votes):
    assert eligible(read(f"{text}\n{MINIMUM}: 2").target.cluster.nodes[0]) is votes


@pytest.mark.parametrize(
    ("text", "versions"),
    [
        ("path.data: /x", ["6.x", "2.x", "1.7", "1.3"]),
        ("discovery.zen.ping.timeout: 10s", ["2.x", "1.7", "1.3"]),
        ("discovery.zen.fd.ping_timeout: 10s\nnode:", ["2.x", "1.7", "1.3"]),
        ("discovery.zen.publish_diff.enable: true", ["6.x", "2.x"]),
        ("path.data: /x\t# data", ["6.x", "1.3"]),
    ],
)
def test_settings_narrow_the_version(text, versions):
    assert unspecified(text, nodes=3) == {"version": versions}


@pytest.mark.parametrize(
    "line",
    [
        "discovery.seed_hosts: [a, b]",
        "cluster.initial_master_nodes: a",
        "node.roles: [master]",
        "xpack.security.autoconfiguration.enabled: true",
    ],
)
def test_settings_of_version_7_select_zen2(line):
    assert check_of(f"{line}\n{MINIMUM}: 2").spec.model == "elasticsearch-zen2"


@pytest.mark.parametrize(
    ("name", "real"),
    [
        ("discovery.zen.minimum_master_node", MINIMUM),
        ("dicovery.zen.minimum_master_nodes", MINIMUM),
        ("Discovery.Zen.Minimum_Master_Nodes", MINIMUM),
        ("minimum_master_nodes", MINIMUM),
        ("es.discovery.zen.minimum_master_nodes", MINIMUM),
        ("discovery.zen.unicast.hosts", HOSTS),
        ("discovery.zen.ping.unicast.hosts.0", HOSTS),
        ("NODE.MASTER", MASTER),
        ("node.mater", MASTER),
        ("discovery.seed_host", "discovery.seed_hosts"),
    ],
)
def test_a_misspelt_deciding_name_is_rejected(name, real):
    message = refusal(f"path.data: /x\n{name}: 2")
    assert message.startswith("n1.yml:2: ") and f"did you mean {real}?" in message


def test_other_unknown_names_are_warnings():
    assert MINIMUM[:-1] in warnings(f"{MINIMUM}: 2\n{MINIMUM[:-1]}: 2")
    assert "ping_timout" in warnings("path.data: /x\ndiscovery.zen.fd.ping_timout: 1s")
    for name in (
        "node.attr.rack",
        "node.rack",
        "gateway.recover_after_nodes",
        "discovery.ec2.tag.x",
    ):
        assert SCHEMA.spec(name).ignored


@pytest.mark.parametrize(
    ("entry", "fix"),
    [
        ("http://a:9200", "Remove the scheme"),
        ("::1", "in brackets"),
        ("a,b", "one host per list element"),
        ("a b", "separated by commas"),
        ("a:x", "separated by commas"),
        ("a:" + "9" * 50, "separated by commas"),
        ("a:70000", "from 1 to 65535"),
        ("a:9305-9300", "the lower one first"),
    ],
)
def test_an_invalid_host(entry, fix):
    message = refusal(f"{HOSTS}: [b, '{entry}']")
    assert message.startswith(f"n1.yml:1: {HOSTS} has the invalid host") and fix in message


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        (f"{HOSTS}: [a, b, b]", "blank or repeated"),
        (f"{HOSTS}: [a, b, None]", "blank or repeated"),
        (f"{HOSTS}: ['a:1-5', b]", "port range a:1-5"),
        (f"{TWO}node.master: yes", "accepts only true and false"),
        (f"{TWO}node.master: false\n{MINIMUM}: 2", "a node without a vote"),
        (NEW + OLD, "different versions"),
    ],
)
def test_warnings(text, warning):
    assert warning in warnings(text)


@pytest.mark.ci
def test_files_are_nodes_if_they_are_named_or_several_vote():
    vote, other = f"{HOSTS}: a, b, c\n", f"node.master: false\n{HOSTS}: a, b, c\n"
    named = [f"node.name: n{n}\n" for n in range(4)]
    assert size(vote, vote, vote) == size(vote, other) == size(*[f"{HOSTS}: a"] * 3) == (3, 3)
    assert size(*(vote + name for name in named[:3]), other + named[3]) == (3, 3)
    assert size(f"{HOSTS}: b, c", f"{HOSTS}: a, c", f"{HOSTS}: a, b") == (3, 3)
    assert size("node.master: true", "node.master: false", "node.master: false") == (1, None)
    assert size("node.name: a", "node.name: b\nnode.master: false") == (1, 1)
    assert check_of(*(vote + name for name in named)).spec.hosts == ("n0", "n1", "n2", "n3")


@pytest.mark.ci
def test_a_list_shorter_than_the_minimum_has_only_some_nodes():
    assert unspecified(f"{NEW}{TWO}{MINIMUM}: 3") == {"nodes": [3, 4, 5, 6]}
    judgement = judged(read(*(f"{NEW}node.name: {name}\n{MINIMUM}: 3" for name in "ab")))
    assert judgement.exit_code == 12
    assert "but only 2 may become master" in judgement.findings[0].diagnostic.message


def test_options_replace_unresolved_settings():
    text = f"node.master: ${{M}}\n{MINIMUM}: ${{Q}}\n{HOSTS}: ${{H}}"
    options = {"nodes": 5, "minimum_master_nodes": 3, "version": "2.x"}
    assert check_of(text, **options).values == {**options, "gate": "rejoined"}
    assert "M (node.master, n1.yml:1)" in refusal(text, nodes=3)
    assert f"H ({HOSTS}" in refusal(text, minimum_master_nodes=2)


def test_each_node_keeps_its_own_minimum():
    assert check_of(f"{MINIMUM}: 2", "node.data: true").values["minimums"] == "2,-1"
    assert "minimums" not in check_of(f"{MINIMUM}: 2", f"{MINIMUM}: +2").values
    assert "differs between nodes" in refusal(f"{MINIMUM}: 2", f"{MINIMUM}: 1", nodes=3)


def test_inconsistent_input():
    assert "no cluster has 99,999,999" in refusal(f"{MINIMUM}: 99999999")
    assert "a at n1.yml:1 but b at n2.yml:1" in refusal("cluster.name: a", "cluster.name: b")
    assert "joins no other, but 2 nodes" in refusal("discovery.type: single-node", NEW)
    assert len(configured("elasticsearch", "n2.yml", "n2.yml").target.cluster.nodes) == 1


def test_dynamic_settings_and_options_override_the_files():
    file = f"{NEW}{HOSTS}: a, b, c\n{MINIMUM}: 1"
    output = json.dumps({"persistent": {MINIMUM: "3"}, "transient": {}, "defaults": {MINIMUM: "9"}})
    minimum = check_of(file, output).spec.parameters["minimum_master_nodes"]
    assert (minimum.value, str(minimum.origin)) == (3, "n2.yml:1")
    assert f"n1.yml:3: {MINIMUM} is 1 here but 3 at run time" in warnings(file, output)
    assert check_of(file, f"-E{MINIMUM}=2").values["minimum_master_nodes"] == 2
    assert check_of(f"{MINIMUM}=2", f"{MINIMUM}=2").values["nodes"] == 2


def test_the_comments_of_a_stock_file_date_it():
    stock = f"#discovery.seed_hosts: [host1]\n{MINIMUM}: 1"
    assert check_of(stock, nodes=3).spec.model == "elasticsearch-zen2"
    assert check_of(stock, nodes=3, version="6.x").spec.model == "elasticsearch"
    version = check_of("#node.attr.rack: r1\npath.data: /x").spec.parameters["version"]
    assert version.value == "6.x" and "#node.attr.rack (n1.yml:1)" in str(version.origin)
    assert unspecified("#index.x: 1\npath.data: /x")["version"][0] == "6.x"


NAMES = [
    *(MINIMUM, HOSTS, MASTER, "node.client", "node.name", "network.host", "discovery.type"),
    *("gateway.expected_master_nodes", "gateway.expected_nodes", "node.local", "index.x"),
    *(INITIAL, "discovery.seed_hosts", "node.roles", "node.voting_only"),
]
VALUES = [
    *("2", "-1", "true", "no", "a, b", "[a, b, c]", "[]", "", "10.0.0.1", "${X}", "single-node"),
    "[a, 1.2.3.4]",
]
FILE = st.dictionaries(st.sampled_from(NAMES), st.sampled_from(VALUES), min_size=1)


@pytest.mark.ci
@settings(deadline=None, max_examples=100, suppress_health_check=list(HealthCheck))
@given(st.lists(FILE, min_size=1, max_size=3))
def test_any_settings_give_a_located_error_or_searches(files):
    texts = ["\n".join(f"{name}: {value}" for name, value in file.items()) for file in files]
    try:
        check = check_of(*texts)
    except ConfigurationError as error:
        assert ".yml:" in str(error)
    else:
        assert all([*check.rules.scenarios(values)] for values in check.cases())


def test_seed_hosts_with_several_ports_put_voters_on_one_host():
    check = check_of(f"{MINIMUM}: 3\n{HOSTS}: ['a:9300', 'a:9301', 'b:9300', 'b:9301']\n")
    assert (check.values["nodes"], check.values["voters_per_host"]) == (4, 2)


def test_a_template_that_prints_all_settings_must_be_rendered_first():
    message = refusal("<% all = load %>\n<%= all.dump %>\n")
    assert "an ERB template" in message and "render it first" in message


def test_an_unquoted_wildcard_is_reported_with_its_fix():
    assert "begins with * must be quoted" in refusal(f"{TWO}http.cors.allow-origin: *\n")
