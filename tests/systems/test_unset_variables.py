"""An unset variable never turns a failing deployment into a pass, and costs no verdict needlessly."""

import re
from functools import cache
from pathlib import Path
from random import Random

import pytest
import yaml

from splitbrain.configuration.rules.assumptions import denial_of
from splitbrain.configuration.scenarios import DEFAULT_ROWS, QUESTIONS
from tests.support.systems import audited, judged, with_unread, write
from tests.systems.pitfalls import CASES
from tests.systems.projects import SERVICES, project
from tests.tiers.markers import marked

HERE = Path(__file__).parent
UNSET = "${UNSET}"
#: The value of a key, of an assignment, of an option, and the last word of a directive.
VALUES = (
    r"(?m)^[ -]*[\w.-]+(?:: +|=)(\S.*)$",
    r"(?<!\S)[\w.-]+=([^\s'\"]+)",
    r"(?<!\S)--?\w[\w.-]* +([^\s'\"-][^\s'\"]*)",
    r"(?m)^[a-z-]+ (?:.* )?(\S+)$",
)


def files_in(folder):
    paths = sorted(path for path in folder.rglob("*") if path.is_file())
    return {path.relative_to(folder).as_posix(): path.read_text() for path in paths}


def variants(files):
    """Yield each line in which one value is unset, and the files with that line."""
    for name, text in files.items():
        if name.endswith((".yml", ".yaml")):
            # In flow style, a variable's braces would only be a syntax error.
            text = yaml.safe_dump_all(yaml.safe_load_all(text), width=9999, sort_keys=False)
        spans = {match.span(1) for pattern in VALUES for match in re.finditer(pattern, text)}
        for start, end in sorted(spans):
            key = text[:start].rpartition("\n")[2]
            yield (
                f"{name}: {key}[{text[start:end]}]",
                files | {name: text[:start] + UNSET + text[end:]},
            )


def denials(row):
    """The findings that keep a cell of the default table from holding."""
    found = (d for check in row.checks if not check.spec.single for d in check.spec.diagnostics)
    cells = [(scenario, question) for scenario in DEFAULT_ROWS for question in QUESTIONS]
    return [d for d in found if any(denial_of(d).covers(*cell) for cell in cells)]


def passes(folder, files):
    rows, unread = with_unread(write(folder, files))
    # These need no search.
    if unread or not rows or any(row.problems or denials(row) for row in rows):
        return False
    return all(judged(row).exit_code == 0 for row in rows)


def false_passes(folder, candidates):
    return [line for n, (line, files) in enumerate(candidates) if passes(folder / str(n), files)]


def edited(system, old, new):
    files = project(system)
    assert any(old in text for text in files.values())
    return {name: text.replace(old, new, 1) for name, text in files.items()}


#: For every system, a text of its project, and a replacement whose value makes the cluster fail.
MISTAKES = {
    "Consul": ("agent -server", "agent -server -bind {}", "127.0.0.1"),
    "Elasticsearch": ("node.name: e1", "node.name: e1\n      network.host: {}", "127.0.0.1"),
    "etcd": ("--name e1", "--name e1 --quota-backend-bytes {}", "1000"),
    "Eureka": ("SERVER_PORT: '8761'", "SERVER_PORT: {}", "8762"),
    "Kafka": ("KAFKA_LOG_DIRS:", "KAFKA_REPLICA_LAG_TIME_MAX_MS: {}\n      KAFKA_LOG_DIRS:", "900"),
    "MongoDB": ("--bind_ip_all", "--bind_ip {}", "127.0.0.1"),
    "Redis": ("--appendonly yes", "--appendonly yes --bind {}", "127.0.0.1"),
    "RocketMQ": ("brokerName=a", "brokerName=a\nbrokerPermission={}", "4"),
    "ZooKeeper": ("ZOO_DATA_LOG_DIR:", "ZOO_TICK_TIME: {}\n      ZOO_DATA_LOG_DIR:", "100"),
}


def mistaken(system, value=None):
    old, new, harmful = MISTAKES[system]
    return edited(system, old, new.format(value or harmful))


@pytest.mark.release
@pytest.mark.parametrize("system", marked(SERVICES, ci=["Consul", "Eureka", "Redis"]))
def test_a_failing_deployment_does_not_pass_with_an_unset_value(tmp_path, system):
    (row,) = audited(write(tmp_path / "original", mistaken(system)))
    assert denials(row)
    sample = Random(0).sample([*variants(mistaken(system))], 4)
    assert false_passes(tmp_path, [("the mistake", mistaken(system, UNSET)), *sample]) == []


@cache
def suspects():
    found = {system: mistaken(system) for system in SERVICES}
    found |= {finding: harmful for finding, (harmful, _) in CASES.items()}
    for folder in sorted(HERE.glob("*/contract/*")):
        if folder.name.startswith(QUESTIONS):
            found[f"{folder.parts[-3]}/{folder.name}"] = files_in(folder)
    return found


@pytest.mark.soak
@pytest.mark.parametrize(
    "name",
    marked(
        suspects(),
        ci=["Consul"],
        release=[
            "Elasticsearch",
            "warning: gateway.recover_after_data_nodes needs all 3",
            "warning: the nodes meet at their hosts' addresses, but port 10912",
            "warning: leases are renewed every 60 s but expected every 30 s",
            "elasticsearch/availability-never-forms",
            "kafka/split-brain-kraft",
        ],
    ),
)
def test_no_value_of_a_failing_deployment_gives_a_pass_when_it_is_unset(tmp_path, name):
    files = suspects()[name]
    if passes(tmp_path / "original", files):
        pytest.skip("not applicable: its fault is only a warning")
    assert false_passes(tmp_path, variants(files)) == []


@pytest.mark.parametrize(
    ("name", "line"),
    [
        ("rocketmq/data-loss-controller", "mqbroker -c ["),
        ("rocketmq/data-loss-controller", "kind: ["),
        ("mongodb/split-brain", "DATABASE_URL: ["),
    ],
)
def test_an_unset_variable_hides_no_file_and_no_workload(tmp_path, name, line):
    chosen = [variant for variant in variants(suspects()[name]) if line in variant[0]]
    assert chosen
    assert false_passes(tmp_path, chosen) == []


def test_a_variable_is_unset_also_in_a_format_without_variables(tmp_path):
    (row,) = audited(write(tmp_path, {"redis.conf": f"cluster-enabled yes\nbind {UNSET}\n"}))
    assert [finding.rule for finding in denials(row)] == ["input/unchecked-rule"]


def test_an_unset_variable_may_shadow_a_flag_of_etcd(tmp_path):
    (row,) = audited(write(tmp_path, with_environment(project("etcd"), f"ETCD_NAME={UNSET}")))
    assert any("flag shadows variable" in finding.message for finding in denials(row))


def test_an_unset_variable_may_make_a_master_its_own_replica(tmp_path):
    text = f"sentinel monitor m 192.0.2.1 6379 2\nsentinel known-replica m 192.0.2.1 {UNSET}\n"
    (row,) = audited(write(tmp_path, {"sentinel.conf": text}))
    assert any("master is its own replica" in finding.message for finding in denials(row))


def with_environment(files, *variables):
    name = next(name for name in files if name.startswith("compose."))
    compose = yaml.safe_load(files[name])
    for service in compose["services"].values():
        service.setdefault("environment", {}).update(
            variable.split("=", 1) for variable in variables
        )
    return files | {name: yaml.safe_dump(compose)}


def with_lines(files, *lines):
    ((name, text),) = files.items()
    return {name: "\n".join((*lines, text))}


def with_options(files, command, options):
    return {name: text.replace(command, f"{command} {options}") for name, text in files.items()}


#: Passwords, log levels and sizes of memory, for each system's recommended deployment.
IRRELEVANT = {
    "consul": (with_options, "agent -server", "-encrypt=${KEY} -log-level=${LEVEL}"),
    "elasticsearch": (
        with_lines,
        "esJavaOpts: -Xmx${HEAP}",
        "esConfig:",
        "  elasticsearch.yml: |",
        "    logger.level: ${LEVEL}",
    ),
    "etcd": (with_lines, "log-level: ${LEVEL}", "auth-token: ${TOKEN}"),
    "eureka": (with_lines, "logging.level.root: ${LEVEL}", "server.ssl.key-password: ${PASSWORD}"),
    "kafka": (
        with_environment,
        "KAFKA_HEAP_OPTS=-Xmx${HEAP}",
        "KAFKA_SSL_KEY_PASSWORD=${PASSWORD}",
        "KAFKA_LOG_RETENTION_HOURS=${HOURS}",
    ),
    "mongodb": (with_options, "--replSet rs0", "--wiredTigerCacheSizeGB=${CACHE}"),
    "redis": (with_options, "/data/redis.conf", "--loglevel ${LEVEL}"),
    "rocketmq": (with_lines, "sendMessageThreadPoolNums=${THREADS}"),
    "zookeeper": (with_lines, "ssl.keyStore.password=${PASSWORD}", "maxClientCnxns=${LIMIT}"),
}


def grounds_of_verdict(folder, files):
    (row,) = audited(write(folder, files))
    assert not row.problems
    searched = [[*check.cases()] for check in row.checks]
    return searched, [d.rule for d in denials(row)], row.target.cluster.guesses


@pytest.mark.release
@pytest.mark.parametrize("system", [system.lower() for system in SERVICES])
def test_a_recommended_deployment_keeps_its_verdict_if_the_value_cannot_matter(tmp_path, system):
    files = files_in(HERE / system / "contract/recommended-3")
    edit, *arguments = IRRELEVANT[system]
    changed = edit(files, *arguments)
    assert changed != files
    assert grounds_of_verdict(tmp_path / "a", changed) == grounds_of_verdict(tmp_path / "b", files)
