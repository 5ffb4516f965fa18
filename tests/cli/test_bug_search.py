"""`splitbrain bugs` with a system, a release and words."""

import sys
from functools import cache

import pytest

from splitbrain.catalogue.catalogue import read
from splitbrain.cli.commands.bug_search import BugQuery, models_of, symptoms_of_row
from splitbrain.cli.commands.bugs import catalogues
from splitbrain.cli.commands.guides import installed_guides
from splitbrain.configuration.rules.assumptions import APART, DENIALS
from splitbrain.configuration.rules.causes import SPECIFIC
from splitbrain.configuration.scenarios import Search
from tests.support.places import ROOT
from tests.support.systems import audited

read_once = cache(read)


@pytest.fixture(autouse=True)
def cached_catalogues(monkeypatch):
    """Each command reads all catalogues, which no test here changes."""
    monkeypatch.setattr("splitbrain.cli.commands.bugs.read", read_once)


def names(command, *terms):
    return {bug["name"] for bug in command.json("bugs", *terms)["bugs"]}


@pytest.mark.parametrize(
    ("terms", "models"),
    [
        (["ZooKeeper"], {"zab", "zab-reads"}),
        (["--model", "zookeeper"], {"zab", "zab-reads"}),
        (["redis"], {"redis-cluster", "redis-sentinel"}),
        (["opensearch", "2.8"], {"elasticsearch-zen2", "elasticsearch-shards"}),
        (["search", "elasticsearch", "6.8"], {"elasticsearch", "elasticsearch-shards"}),
    ],
)
def test_a_system_has_its_usual_name(command, terms, models):
    assert {name.partition("/")[0] for name in names(command, *terms)} == models


@pytest.mark.parametrize(
    ("release", "listed"),
    [("3.4", True), ("3.8.4", True), ("3.8.5", False), ("3.9.1", True), ("v3.10.0", False)],
)
def test_a_release_omits_the_bugs_that_it_has_fixed(command, release, listed):
    assert ("zab/epoch-written-before-history" in names(command, "zk", release)) == listed


def test_all_words_must_match_and_each_bug_takes_one_line(command):
    assert command("bugs", "zookeeper", "4643", "currentepoch") == 0
    first, *_, total = command.out.splitlines()
    assert first.startswith("zab/epoch-written-before-history ") and "fixed in 3.8.5" in first
    assert total.startswith(f"{len(command.out.splitlines()) - 1} bug")
    assert not names(command, "zookeeper", "4643", "sentinel")


def test_a_release_needs_its_system(command):
    assert command("bugs", "3.5.2") == 2 and "its system" in command.err


@pytest.mark.release
@pytest.mark.parametrize("guide", installed_guides(), ids=lambda guide: guide.name)
def test_every_message_in_a_log_line_finds_its_rows_and_rules(guide):
    known = catalogues(None)
    bugs = [bug for catalogue in models_of(guide.name, known) for bug in catalogue.bugs]
    assert {text for bug in bugs for text in bug.messages} <= {m.texts[0] for m in guide.messages}
    for message in guide.messages:
        rows = {bug.name for bug in bugs if message.texts[0] in bug.messages}
        assert rows or message.rules
        for text in message.texts:
            line = f"Jan 12 10:00:01 raft [WARN] 10.0.0.1: {text.replace('...', '[7]')} after 2.5 s"
            answer = BugQuery.parse([line], known).answer(known, [guide])
            assert rows <= {bug.name for _, bug in answer.rows}
            assert {*message.rules} <= {*answer.rules}


def test_the_settings_of_the_pitfalls_are_listed():
    for guide in installed_guides():
        assert guide.settings.keys() <= guide.rules.keys()
        module = sys.modules.get(f"splitbrain.systems.{guide.name}.pitfalls")
        for pitfall in getattr(module, "_PITFALLS", ()):
            assert {*pitfall.names.split()} <= {*guide.settings[pitfall.rule]}


@pytest.mark.parametrize(
    ("terms", "rule"),
    [
        ("consul leave_on_terminate", "consul/servers-leave"),
        ("eureka.client.serviceUrl.defaultZone", "eureka/missing-peer"),
        ("KAFKA_MIN_INSYNC_REPLICAS=1", "kafka/min-isr-one"),
        ("etcd --force-new-cluster", "etcd/force-new-cluster"),
        ("-failover-abort-not-elected", "redis/sentinel-quorum"),
        ("zookeeper 3.5.6 0.0.0.0", "network/wildcard-peer"),
    ],
)
def test_settings_and_events_find_their_rules(command, terms, rule):
    assert rule in command.json("bugs", *terms.split())["rules"]


def test_only_whole_words_match(command):
    assert names(command, "MISCONF") == {"redis-cluster/full-disk-no-failover"}
    assert not names(command, "etcd", "MISCONF")


def test_without_a_match_it_lists_outages_and_a_command(command):
    assert command("bugs", "etcdserver: something new") == 0
    assert "etcd/star-hub-has-old-log" in command.out and "etcdctl member list" in command.out
    assert "no-fsync" not in command.out and "consul" not in command.out


@pytest.mark.parametrize(
    ("terms", "row", "other_row"),
    [
        ("redis sentinel split brain", "redis-sentinel/isolated-master", "redis-cluster/"),
        ("mongodb lost writes", "mongodb/w1-rollback", "mongodb/arbiter-flapping"),
        ("kafka 3.7 data-loss", "kafka/acks-1", "kafka/truncation-to-high-watermark"),
        ("Inconsistent data in an etcd cluster", "etcd/consistent-index-ahead-of-data", "consul/"),
        ("our ZooKeeper servers have different data since Monday", "zab/", "etcd/"),
        ("consul outage", "consul/bootstrap-expect-too-high", "consul/every-server-bootstraps"),
    ],
)
def test_a_symptom_finds_the_rows_whose_property_has_it(command, terms, row, other_row):
    found = " ".join(names(command, *terms.split()))
    assert row in found
    assert other_row not in found


def test_every_system_has_causes_of_split_brain_and_data_loss():
    known = catalogues(None)
    for guide in installed_guides():
        for symptom in ("split brain", "data loss"):
            answer = BugQuery.parse([guide.name, symptom], known).answer(known, [guide])
            assert answer.rows, (guide.name, symptom)
            assert answer.rules, (guide.name, symptom)


@pytest.mark.release
def test_symptoms_agree_with_the_columns_of_the_failure_tables():
    known = catalogues(None)
    wrong = set()
    for folder in ROOT.glob("tests/systems/*/contract/recommended-3*"):
        check = audited(folder)[0].checks[0]
        rows = [(c, bug) for c in models_of(check.spec.model, known) for bug in c.bugs]
        entries = check.rules.scenarios(next(check.cases()))
        searches = [entry for entry in entries if isinstance(entry, Search) and not entry.advisory]
        for catalogue, bug in rows:
            columns = {
                q for s in searches for q, own in s.properties.items() if bug.property in own
            }
            if columns and not columns & symptoms_of_row(catalogue, bug):
                wrong.add((bug.property, *columns))
    assert not wrong


def test_every_cause_that_keeps_nodes_apart_is_listed():
    for guide in installed_guides():
        files = (ROOT / "deployments/systems" / guide.name).rglob("*.py")
        code = "".join(file.read_text("utf-8") for file in files)
        denials = {**DENIALS, **guide.system.denials}
        found = {id for id in SPECIFIC if denials.get(id) == APART and f'"{id}"' in code}
        assert found <= {*guide.symptoms["unreachable"]}


def test_a_message_leads_to_the_causes_of_its_symptom(command):
    rules = command.json("bugs", "has not previously joined a bootstrapped (v7+) cluster")["rules"]
    assert {"elasticsearch/never-forms", "network/loopback-listener"} <= {*rules}


def test_a_message_that_reports_a_quorum_is_not_said_to_lack_one(command):
    line = "master not discovered or elected yet, an election requires a node, which is a quorum"
    assert command("bugs", line) == 0
    assert "knows no elected master" in command.out and "no majority" not in command.out


def test_the_fixed_release_is_not_that_of_the_control(command):
    assert command("bugs", "kafka", "KIP-101") == 0
    assert "KAFKA-1211, fixed in 0.11.0.0" in command.out


@pytest.mark.parametrize("form", ["text", "json", "sarif", "junit", "markdown"])
def test_audit_explains_a_message_that_it_cannot_read(command, tmp_path, form):
    (tmp_path / "paste.txt").write_text("  [ERR] consul: 'a' and 'b' are both in bootstrap mode.\n")
    assert command("audit", tmp_path / "paste.txt", "--format", form) == 10
    assert "consul/several-bootstraps" in command.out


@pytest.fixture(scope="module")
def listed():
    known = catalogues(None)

    def search(line):
        answer = BugQuery.parse(line.split(), known).answer(known, ())
        return [catalogue.full_name(bug) for catalogue, bug in (*answer.rows, *answer.closest)]

    return search


@pytest.mark.parametrize(
    ("line", "row"),
    [
        ("false death", "bully/one-link-deposes-leader"),
        ("ES主节点假死问题", "elasticsearch/third-node-counted-twice"),
        ("bully如何防止脑裂", "bully/leader-on-each-side"),
        ("bully delayed election message", "bully/late-victory-followed"),
        ("选举时消息延时/过期会干扰集群", "bully/late-victory-followed"),
        ("raft split vote random timeout", "raft-election/endless-split-votes"),
        ("two votes in one term", "raft/two-votes-in-one-term"),
    ],
)
def test_a_problem_is_found_by_its_usual_name(listed, line, row):
    assert row in listed(line)[:3]


def test_an_unknown_word_hides_no_row(listed):
    assert len(listed("raft vote")) > 10
    assert {*listed("raft vote")} <= {*listed("raft vote banana")}
    assert not listed("raft 香蕉")


def test_a_partial_match_says_what_it_lacks(command):
    assert command("bugs", "--model", "kafka", "unclean", "banana") == 0
    first = command.out.splitlines()[0]
    assert first.startswith("kafka/unclean-election ")
    assert first.endswith("[no match for: banana]")


@pytest.mark.parametrize(
    ("line", "words"), [("2 leaders", ("2", "leaders")), ("etcd 2 3", ("2", "3"))]
)
def test_an_ambiguous_number_without_a_dot_is_a_word(line, words):
    query = BugQuery.parse(line.split(), catalogues(None))
    assert (query.release, query.words) == ((), words)
