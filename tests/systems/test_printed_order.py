"""The advice that the reports print has one order, in which no server loses its data.

These tests read only the output, and share no code or declaration with the ordering.
"""

import html
import json
import re
from graphlib import TopologicalSorter
from itertools import pairwise
from pathlib import Path

import pytest

from splitbrain.audit.html import to_html
from splitbrain.audit.judgement import Audit
from splitbrain.audit.plain import table_data
from splitbrain.cli.reports.audit_report import REPORTS
from splitbrain.cli.reports.table_report import TablePrinter
from tests.support.systems import audited, judged, write
from tests.systems.advice_fixtures import COMBINED, FLAG, edited, etcd, old_consul, sequence
from tests.systems.pitfalls import CASES
from tests.systems.projects import SERVICES, project

HERE = Path(__file__).parent
STORED = ("*/contract/[ads]*", "incidents/*", "output/*")
FIXTURES = {
    **{f"{system} without volumes": project(system, volume="") for system in SERVICES},
    **{
        path.relative_to(HERE).as_posix(): path
        for pattern in STORED
        for path in sorted(HERE.glob(pattern))
    },
    **{name: harmful for name, (harmful, _) in CASES.items()},
}
UNSAVED = re.compile(r"storage/(no|hidden)-volume|\w+/ephemeral-\w+|etcd/never-restarted|volume\"$")
MOVES_DATA = re.compile(r"must move to the")
#: The summaries of the changes that leave every running server in its container.
KEEPS_SERVERS = re.compile(
    r"CONFIG SET|SENTINEL SET|without a restart|needs no restart|takes effect at once"
    r"|when (its client|the producers) restart|stored minimum|existing oplog"
    r"|settings of the replica set are stored|etcd stores its members|adjusts its voters"
    r"|the members are stored|an existing index keeps|need no restart|must be added|add-node"
)
NO_ORDER = ("not on its own. There is no safe order", "the order of the remedies was not checked")


def reports_of(fixture, folder):
    path = fixture if isinstance(fixture, Path) else write(folder, fixture)
    judgements = [judged(row) for row in audited(path)]
    assert judgements
    return [table_data(judgement) for judgement in judgements]


def waits(procedure):
    match = re.match(r"not yet\..* so resolve (.+) first\.", procedure["summary"])
    return re.findall(r'"[^"]+"|\S+/\S+', match[1]) if match else []


def assert_no_cycle(report):
    steps = sequence(report)
    graph = TopologicalSorter()
    for earlier, later in pairwise(steps):
        for name in later:
            graph.add(name, *earlier)
    for finding in report["findings"]:
        # An error lists the whole verified fix, whose later parts have later turns.
        for procedure in finding["procedures"][:1]:
            graph.add(finding["rule"], *waits(procedure))
        for procedure in finding["procedures"]:
            assert {*waits(procedure)} <= set().union(*steps)
    graph.prepare()
    if steps:
        first = [f for f in report["findings"] if f["rule"] in steps[0] and f["procedures"]]
        assert not any(waits(finding["procedures"][0]) for finding in first)


def assert_data_is_safe_first(report):
    findings = [f for f in report["findings"] if f["severity"] in ("error", "warning")]
    names = {finding["rule"] for finding in findings}.union(*sequence(report))
    unsaved = set(filter(UNSAVED.search, names))
    for finding in findings if unsaved else ():
        for procedure in finding["procedures"]:
            text = " ".join((procedure["summary"], *procedure["steps"]))
            if MOVES_DATA.search(text):
                # The later parts of a fix follow in the printed order.
                break
            is_in_a_file = "the flag must" in text and not finding["file"].endswith("compose.yml")
            if is_in_a_file and "Replace no container or pod before" in report["caution"]:
                continue
            if re.match(rf"resolve .*({'|'.join(unsaved)}).* in one edit", text):
                continue
            if not (text.startswith(NO_ORDER) or KEEPS_SERVERS.search(text)):
                assert unsaved <= {*waits(procedure)}, finding


def assert_unsafe_is_established(report):
    if "a restart is unsafe" not in (report["caution"] or ""):
        return
    cells = [c for c in report["scenarios"] if "restart" in c["scenario"] and c["severity"]]
    loses_state = any(UNSAVED.search(finding["rule"]) for finding in report["findings"])
    assert any(loses_state or cell["question"] != "availability" for cell in cells)
    assert not report["guesses"]


def assert_each_step_has_a_remedy(report):
    for name in (name for step in sequence(report) for name in step if not name.startswith('"')):
        findings = [finding for finding in report["findings"] if finding["rule"] == name]
        assert any(finding["fix"] for finding in findings), name


def assert_sound(report):
    assert_each_step_has_a_remedy(report)
    assert_no_cycle(report)
    assert_data_is_safe_first(report)
    assert_unsafe_is_established(report)


@pytest.mark.release
@pytest.mark.parametrize("name", FIXTURES)
def test_the_advice_for_a_fixture_has_a_safe_order(name, tmp_path):
    for report in reports_of(FIXTURES[name], tmp_path):
        assert_sound(report)


#: The sequence for each of the combined faults. The remedies of one step need each other.
SEQUENCES = {
    "one founder without volume": "elasticsearch/separate-bootstrap + storage/no-volume",
    "bootstrap mode without volume": "consul/bootstrap-left-on + storage/no-volume",
    "bootstrap mode and upgrade without volume": "consul/bootstrap-left-on + storage/no-volume",
    "grown cluster without volume": "etcd/lists-only-itself + storage/no-volume",
    "two replicas without volume": (
        '"set default.replication.factor=3 (KAFKA_DEFAULT_REPLICATION_FACTOR)", kafka/min-isr-one,'
        " storage/no-volume"
    ),
    "one replica without volume": (
        'kafka/one-replica, "set min.insync.replicas=2 (KAFKA_MIN_INSYNC_REPLICAS)", storage/no-volume'
    ),
    "upgrade without volume": "storage/no-volume",
    "flag in command without volume": "etcd/force-new-cluster + storage/no-volume",
    "flag in command with volume": "etcd/force-new-cluster",
    "flag in mounted file without volume": "etcd/force-new-cluster, storage/no-volume",
    "flag in env_file without volume": "etcd/force-new-cluster + storage/no-volume",
    "flag in command with emptyDir": "etcd/force-new-cluster + etcd/ephemeral-storage",
    "setting with emptyDir": "etcd/ephemeral-storage",
    "split without volume": "consul/several-bootstraps + storage/no-volume",
    "two servers without volume": "storage/no-volume, quorum/two-voters",
    "two members without volume": "quorum/two-voters, storage/no-volume",
    "two masters without volume": "quorum/two-voters, storage/no-volume",
    "combined fix and two tables without volume": (
        "kafka/min-isr-one, kafka/unclean-election, storage/no-volume"
    ),
    "anonymous volume inside the mounted one": "storage/hidden-volume",
}


@pytest.mark.release
@pytest.mark.parametrize("name", COMBINED)
def test_combined_faults_get_their_sequence(name, tmp_path):
    (report,) = reports_of(COMBINED[name], tmp_path)
    assert ", ".join(map(" + ".join, sequence(report))) == SEQUENCES[name]
    assert_sound(report)


@pytest.mark.parametrize("name", ["flag in mounted file without volume", "split without volume"])
def test_every_format_has_the_same_order(name, tmp_path, capsys):
    (row,) = audited(write(tmp_path, COMBINED[name]))
    judgement = judged(row)
    audit = Audit([judgement])
    TablePrinter().judgement(judgement)
    texts = [capsys.readouterr().out, to_html(audit, {})]
    texts += [render(0, audit) for _, render in REPORTS.values()]
    orders = set()
    for text in texts:
        words = " ".join(html.unescape(text).split())
        orders.add(frozenset(re.findall(r"(?:resolve|order for) \w+/[\w/, -]+", words)))
    (order,) = orders
    assert len(order) > 1


def test_check_gives_the_order_of_the_audit_unless_options_select_one_search(tmp_path, command):
    path = write(tmp_path, etcd()) / "compose.yml"
    command("audit", path, "--jobs", 1, "--format", "json")
    caution = json.loads(command.out)["clusters"][0]["caution"]
    assert "First resolve storage/no-volume." in caution
    command("check", "etcd", "--config", path, "--workers", 1)
    assert caution in " ".join(command.out.split())
    command("check", "etcd", "--config", path, "--workers", 1, "--crashes", 0, "--depth", 1)
    text = " ".join(command.out.split())
    assert "The order of etcd/known-bug, storage/no-volume was not checked" in text
    assert not re.search("First resolve|not yet", text)


@pytest.mark.release
def test_an_old_consul_in_which_every_cell_holds_has_no_caution(tmp_path):
    (report,) = reports_of(old_consul("v#"), tmp_path)
    assert [finding["rule"] for finding in report["findings"]] == ["consul/pre-vote"]
    assert report["caution"] is None


@pytest.mark.release
def test_a_write_concern_that_the_output_leaves_open_only_may_be_unsafe(tmp_path):
    status = {"status.txt": (HERE / "output/mongodb-healthy.txt").read_text()}
    # Only this field shows a release whose default is known.
    (report,) = reports_of(edited(status, "writtenOpTime", "otherOpTime"), tmp_path)
    assert report["caution"].startswith("a restart may be unsafe.")
    assert report["answer"].startswith("w majority: holds; w 1: violated")


@pytest.mark.release
@pytest.mark.parametrize(
    ("files", "rule", "first"),
    [
        (etcd(FLAG), "storage/no-volume", "etcd/force-new-cluster"),
        (etcd(members=2), "quorum/two-voters", "storage/no-volume"),
    ],
)
def test_an_accepted_warning_leaves_the_sequence(files, rule, first, tmp_path, command):
    settings = f'accepted = [{{ finding = "{rule}", reason = "a test cluster" }}]'
    write(tmp_path, files | {"splitbrain.toml": settings})
    command("audit", tmp_path, "--jobs", 1, "--format", "json")
    (report,) = json.loads(command.out)["clusters"]
    assert sequence(report) == [[first]]
    assert_sound(report)


ZEN = """services:""" + "".join(
    f"""
  s{n}:
    image: elasticsearch:6.8.23
    environment: [discovery.zen.ping.unicast.hosts=s1, discovery.zen.minimum_master_nodes=2]
    tmpfs: [/usr/share/elasticsearch/data]"""
    for n in "123"
)
TWO_VOTERS = """services:""" + "".join(
    f"""
  z{n}:
    image: zookeeper:3.9.2
    environment:
      ZOO_MY_ID: {n}
      ZOO_SERVERS: server.1=z1:2888:3888;2181 server.2=z2:2888:3888;2181
    tmpfs: [/data, /datalog]"""
    for n in "12"
)


@pytest.mark.release
@pytest.mark.parametrize(
    ("text", "first"),
    [
        (ZEN, "elasticsearch/ephemeral-storage"),
        (TWO_VOTERS, "zookeeper/ephemeral-storage"),
    ],
    ids=[
        "Elasticsearch 6 on a tmpfs",
        "two ZooKeeper voters on a tmpfs",
    ],
)
def test_unsaved_data_is_named_also_if_no_cell_shows_it(text, first, tmp_path):
    (report,) = reports_of({"compose.yml": text}, tmp_path)
    assert first in {finding["rule"] for finding in report["findings"]}
    assert_sound(report)
    if len({finding["rule"] for finding in report["findings"] if finding["procedures"]}) > 1:
        assert sequence(report)[0] == [first]


@pytest.mark.release
def test_a_minimum_that_lets_an_empty_node_elect_itself_precedes_the_move(tmp_path):
    text = ZEN.replace("nodes=2", "nodes=1").replace("tmpfs", "x-tmpfs")
    (report,) = reports_of({"compose.yml": text}, tmp_path)
    assert sequence(report) == [["elasticsearch/minimum-too-low"], ["storage/no-volume"]]
    assert_sound(report)


@pytest.mark.release
@pytest.mark.parametrize("release", ["4.4.5", "7.0.5"], ids=["error", "warning"])
def test_unsaved_data_has_its_own_remedy_if_no_verified_fix_moves_it(release, tmp_path, capsys):
    values = f"architecture: replicaset\nimage: {{repository: bitnami/mongodb, tag: {release}}}\n"
    values += "persistence: {enabled: false}\n"
    (row,) = audited(write(tmp_path, {"values.yaml": values}))
    judgement = judged(row)
    report = table_data(judgement)
    assert ["mongodb/ephemeral-storage"] in sequence(report)
    assert_sound(report)
    (finding,) = (f for f in report["findings"] if f["rule"] == "mongodb/ephemeral-storage")
    assert finding["fix"] == "Put dbPath on a persistent volume."
    TablePrinter().judgement(judgement)
    assert finding["fix"] in " ".join(capsys.readouterr().out.split())


@pytest.mark.release
def test_pods_that_can_all_start_as_masters_may_be_split(tmp_path):
    values = "architecture: replication\nsentinel: {enabled: true}\n"
    values += "replica: {replicaCount: 3, podManagementPolicy: Parallel}\n"
    (report,) = reports_of({"values.yaml": values}, tmp_path)
    assert report["caution"].startswith("a split brain may exist.")
