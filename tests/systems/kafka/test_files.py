"""One file of each kind, as `check --config` reads it."""

from pathlib import Path

import pytest

from splitbrain.errors import ConfigurationError
from tests.support.places import SHARED
from tests.support.systems import audited, configured, judged, needs_corpus, write
from tests.systems.kafka.deployments import PROPERTIES, compose, kraft, replication, rules, values

BROKERS, CONTROLLERS = (Path(__file__).parent / name for name in ("brokers", "controllers"))

#: Replicas, min ISR, the model versions, the exit code, and the line of the first error.
READ = {
    "before-0.11.properties": (3, 2, "0.8", 12, None),
    "broker-all.txt": (3, 2, "3.7", 0, None),
    "broker-combined.txt": (3, 1, "3.7", 12, 5),
    "compose.yml": (3, 2, "2.1", 0, None),
    "crlf.properties": (3, 1, "3.7", 12, 3),
    "jinja-aside.properties": (3, 1, "3.7", 12, None),
    "kraft-unclean.properties": (3, 2, "3.7", 20, None),
    "kraft.properties": (3, 2, "3.7", 0, None),
    "mixed.properties": (3, 2, "3.7", 20, None),
    "old.properties": (3, 2, "0.8", 12, 3),
    "one-in-sync.properties": (3, 1, "3.7", 12, None),
    "release-unknown.properties": (3, 2, "3.7 2.0", 20, None),
    "separators.properties": (3, 1, "3.7", 12, 3),
    "statefulset.yml": (3, 2, "3.7", 12, None),
    "strimzi.yml": (3, 2, "3.7", 12, 12),
    "too-many-in-sync.properties": (1, 2, "2.1", 12, 5),
    "topic-indented.txt": (3, 1, "3.7", 12, 1),
    "topics.txt": (3, 2, "3.7", 0, None),
    "twice.properties": (3, 1, "3.7", 12, 4),
    "two-in-sync.properties": (3, 2, "2.1", 0, None),
    "unclean.properties": (3, 2, "3.7", 12, 5),
    "variables.env": (3, 1, "3.7", 12, 5),
}
#: Single brokers, with their warnings.
NO_VOLUME = "storage/no-volume"
SINGLE = {
    "shipped.properties": {"storage/temporary-directory"},
    "compose-bitnami.yml": {NO_VOLUME},
    "compose-apache-prefix.yml": {"kafka/ignored-variable", NO_VOLUME},
    "compose-bitnami-prefix.yml": {"kafka/ignored-variable", "writes/too-few-replicas", NO_VOLUME},
}
REJECTED = {
    "branch.properties": "depends on {% if small %}",
    "broker-changed.txt": "changed at run time",
    "client-tls.properties": "a client's file",
    "comment.properties": "'2 # one may be down': Kafka does not start",
    "configs.txt": "does not show its replication factor",
    "controller.properties": "controllers keep no records",
    "filled-in-later.properties": "unresolved placeholder",
    "flush-never.properties": "log.flush.interval.messages is '0'",
    "group-vars.yml": "this looks like a YAML file",
    "jinja.properties": "a Jinja template",
    "lag.properties": "less than replica.fetch.wait.max.ms",
    "meta.properties": "has no broker settings",
    "misspelt.properties": "did you mean min.insync.replicas?",
    "old-consumer.properties": "a client's file",
    "placeholder.properties": "environment variable REPLICATION",
    "producer.properties": "a client's file",
    "topic-all.txt": "does not show its replication factor",
    "topic-without-minimum.txt": "Give server.properties too",
    "two-prefixes.env": "Keep the variable that the image reads",
}
#: Voters, kraft.version and warnings.
QUORUMS = {
    "bootstrap.properties": (3, 0, {"kraft/dynamic-quorum"}),
    "compose.yml": (1, 0, {NO_VOLUME}),
    "five.properties": (5, 0, {"quorum/shared-host"}),
    "migration.properties": (3, 0, set()),
    "one.properties": (1, 0, set()),
    "status-old.txt": (3, 0, set()),
    "status.txt": (3, 1, set()),
    "three.properties": (3, 0, set()),
    "two.properties": (2, 0, {"quorum/two-voters"}),
}
REJECTED_QUORUMS = {
    "broker-votes.properties": "List all controllers and no other node",
    "byte-order-mark.properties": "did you mean process.roles?",
    "misspelt-roles.properties": "did you mean process.roles?",
    "misspelt.properties": "did you mean controller.quorum.voters?",
    "placeholder.properties": "QUORUM_VOTERS",
    "stranger.properties": "does not name it",
    "twice.properties": "names the id 1 twice",
    "voters-ignored.properties": "process.roles is not set",
    "without-ids.properties": "write id@host:port",
    "zookeeper.properties": "this cluster uses ZooKeeper",
}


def test_every_file_has_an_expectation():
    assert {path.name for path in BROKERS.iterdir()} == {*READ, *SINGLE, *REJECTED}
    assert {path.name for path in CONTROLLERS.iterdir()} == {*QUORUMS, *REJECTED_QUORUMS}


@pytest.mark.parametrize("name", READ)
def test_parameters(name):
    prepared = configured("kafka", BROKERS / name)
    assert replication(prepared) == [READ[name][:2]]
    assert {case["version"] for case in prepared.checks[0].cases()} == set(READ[name][2].split())


@pytest.mark.release
@pytest.mark.parametrize("name", READ)
def test_verdict(name):
    judgement, (code, line) = judged(configured("kafka", BROKERS / name)), READ[name][3:]
    assert judgement.exit_code == code, judgement.headline
    assert line in (None, judgement.place.line)
    assert code != 12 or judgement.tables[0].fix


@pytest.mark.parametrize("name", SINGLE)
def test_single_broker(name):
    prepared = configured("kafka", BROKERS / name)
    assert prepared.checks[0].spec.single and rules(prepared) == SINGLE[name]


@pytest.mark.parametrize(
    ("model", "name"), [("kafka", n) for n in REJECTED] + [("kraft", n) for n in REJECTED_QUORUMS]
)
def test_rejected(model, name):
    folder, phrases = (BROKERS, REJECTED) if model == "kafka" else (CONTROLLERS, REJECTED_QUORUMS)
    with pytest.raises(ConfigurationError) as error:
        configured(model, folder / name)
    assert phrases[name] in str(error.value) and name in str(error.value)


@pytest.mark.parametrize("name", QUORUMS)
def test_voters(name):
    prepared = configured("kraft", CONTROLLERS / name)
    (case,) = prepared.checks[0].cases()
    assert (case["nodes"], case["kraft_version"], rules(prepared)) == QUORUMS[name]


def test_unrelated_voter_lists_contradict_each_other():
    with pytest.raises(ConfigurationError, match="must be the same on every node"):
        configured("kraft", CONTROLLERS / "three.properties", CONTROLLERS / "one.properties")


def test_a_comment_behind_the_broker_id_is_part_of_its_value(tmp_path):
    write(tmp_path, {"server.properties": PROPERTIES.replace("id=1", "id=1 # the first")})
    with pytest.raises(ConfigurationError, match="id is '1 # the first'"):
        configured("kafka", tmp_path / "server.properties")


@needs_corpus
def test_real_files():
    files = {number: SHARED / "kafka" / f"0{number}.properties" for number in (1, 3, 5, 7)}
    assert configured("kafka", files[1]).checks[0].spec.single
    assert values(configured("kafka", files[3]), "nodes", "version", "acks") == [(3, "2.1", "1")]
    # Topics are not created automatically, so the broker's default of one replica does not apply.
    closed = configured("kafka", files[7])
    assert replication(closed) == [(3, 2)]
    assert closed.checks[0].spec.parameters["nodes"].origin.kind == "assumed"
    with pytest.raises(ConfigurationError, match="id is '1 # "):
        configured("kafka", files[5])


@pytest.mark.parametrize(("acks", "expected"), [("-1", "all"), ("1", "1"), ("0", "0")])
def test_producer_beside_the_broker_sets_acks(tmp_path, acks, expected):
    producer = f"bootstrap.servers=b1:9092\nacks={acks}\n"
    write(tmp_path, {"server.properties": PROPERTIES, "producer.properties": producer})
    assert values(*audited(tmp_path), "acks") == [(expected,)]


@pytest.mark.parametrize(("interval", "expected"), [(1, 1), (2, 0), (2**63 - 1, 0)])
def test_only_an_fsync_for_each_record_counts(tmp_path, interval, expected):
    write(tmp_path, {"server.properties": f"{PROPERTIES}log.flush.interval.messages={interval}"})
    assert values(*audited(tmp_path), "log_flush_interval_messages") == [(expected,)]


def test_topic_overrides_the_brokers():
    prepared = configured("kafka", BROKERS / "unclean.properties", BROKERS / "configs.txt")
    assert values(prepared, "min_insync_replicas", "unclean_leader_election_enable") == [(1, False)]


def test_topics_with_equal_settings_share_a_check(tmp_path):
    line = "Topic: {}\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: min.insync.replicas={}\n"
    write(tmp_path, {"topics.txt": "".join(map(line.format, "abc", (2, 1, 2)))})
    (prepared,) = audited(tmp_path)
    assert replication(prepared) == [(3, 2), (3, 1)]
    assert [check.spec.subject for check in prepared.checks] == ["topic a and 1 more", "topic b"]


def test_dynamic_settings_override_the_file(tmp_path):
    output = (
        "Dynamic configs for broker 1 are:\n  min.insync.replicas=3 sensitive=false\n"
        "Default configs for brokers in the cluster are:\n  min.insync.replicas=1 sensitive=false\n"
    )
    write(tmp_path, {"server.properties": PROPERTIES, "output.txt": output})
    # The other brokers, whose files are not here, have the cluster-wide value.
    assert replication(*audited(tmp_path)) == [(3, 3), (3, 1)]


def test_option_replaces_an_unresolved_value():
    prepared = configured("kafka", BROKERS / "jinja.properties", min_insync_replicas=2)
    assert replication(prepared) == [(3, 2)]


@pytest.mark.parametrize(
    ("model", "path"),
    [("kafka", BROKERS / "kraft.properties"), ("kraft", CONTROLLERS / "three.properties")],
)
def test_option_replaces_the_storage(model, path):
    (check,) = configured(model, path, ephemeral="true").checks
    assert check.values["ephemeral"] is True


def test_a_minimum_above_the_factor_leaves_the_release_open(tmp_path):
    write(tmp_path, {"server.properties": PROPERTIES.replace("replicas=2", "replicas=4")})
    (check,) = audited(tmp_path)[0].checks
    assert [case["version"] for case in check.cases()] == ["3.7", "2.1"]


def test_a_change_applies_only_to_its_topic(tmp_path):
    output = "Dynamic configs for topic {} are:\n  min.insync.replicas={} sensitive=false\n"
    changes = "".join(map(output.format, "ab", (1, 3)))
    write(tmp_path, {"server.properties": PROPERTIES, "output.txt": changes})
    assert replication(*audited(tmp_path)) == [(3, 1), (3, 3)]


def test_a_variable_in_a_properties_file_is_rejected(tmp_path):
    write(tmp_path, {"server.properties": "broker.id=1\nKAFKA_MIN_INSYNC_REPLICAS=2\n"})
    with pytest.raises(ConfigurationError, match="Kafka ignores KAFKA_MIN_INSYNC_REPLICAS in a"):
        configured("kafka", tmp_path / "server.properties")


def test_controllers_that_are_pinned_to_one_host_fail_together(tmp_path):
    services = kraft(*["controller"] * 3)
    for service, host in zip(services.values(), "aab", strict=True):
        service["deploy"] = {"placement": {"constraints": [f"node.hostname == {host}"]}}
    assert values(compose(tmp_path, services), "per_host", model="kraft") == [(2,)]


@pytest.mark.parametrize(("folders", "sizes"), [("a", [2]), ("ab", [1, 1])])
def test_a_client_joins_a_cluster_only_if_one_is_nearest(tmp_path, folders, sizes):
    files = {f"{name}/server.properties": PROPERTIES for name in folders}
    files["application.properties"] = "spring.kafka.producer.acks=1\n"
    assert [len(row.target.cluster.nodes) for row in audited(write(tmp_path, files))] == sizes


def test_clients_and_other_programs_are_no_clusters(tmp_path):
    names = [f"{name}.properties" for name in ("producer", "old-consumer", "client-tls", "meta")]
    files = {name: (BROKERS / name).read_text() for name in names}
    files["kafka/server.properties"] = "max-players=20\nquery.port=25565\n"
    files["console.sh"] = "#!/bin/sh\ndocker run --rm -it apache/kafka:3.9.0 /bin/bash\n"
    files["topic.sh"] = "#!/bin/sh\nkafka-topics.sh --create --topic a --replication-factor 1\n"
    assert not audited(write(tmp_path, files))
    with pytest.raises(ConfigurationError, match="no setting of Kafka in this file"):
        configured("kafka", tmp_path / "kafka/server.properties")


@pytest.mark.parametrize(
    ("ids", "chroots", "sizes"),
    [("12", "aa", [2]), ("11", "aa", [1, 1]), ("12", "ab", [1, 1]), (("-1", "$ID"), "aa", [2])],
)
def test_files_of_hosts_join_by_zookeeper_and_chroot(tmp_path, ids, chroots, sizes):
    for host, id, chroot in zip("xy", ids, chroots, strict=True):
        text = f"broker.id={id}\nzookeeper.connect=zk1:2181,zk2:2181/{chroot}\n"
        write(tmp_path, {f"{host}/server.properties": text})
    assert [len(prepared.target.cluster.servers) for prepared in audited(tmp_path)] == sizes
