"""The printed order of two interacting remedies loses no acknowledged write on real servers.

Each has a control that restarts the servers before the first remedy, and suffers the harm.
"""

import json
import re
import shutil
import subprocess
from functools import partial
from itertools import count, permutations

import pytest

from splitbrain.loading.registry import find_installed
from splitbrain.models.elasticsearch_zen2.driver import Zen2Driver
from splitbrain.models.elasticsearch_zen2.model import ElasticsearchZen2
from splitbrain.reproduce.hosts import Hosts
from splitbrain.reproduce.sandbox import run_isolated
from splitbrain.reproduce.servers import attach, driver_for, locate
from splitbrain.reproduce.waiting import until, within
from tests.reproduce.fixes import etcd_members
from tests.reproduce.fixes.advice import ADDRESS, NODES, Advice, output_of, stop
from tests.support.servers import require
from tests.support.systems import write
from tests.systems.advice_fixtures import elasticsearch_with_one_founder, grown_etcd, sequence

pytestmark = pytest.mark.release
NO_VOLUME = "storage/no-volume"
BOOTSTRAP = "elasticsearch/separate-bootstrap"
LISTS_ITSELF = "etcd/lists-only-itself"
SENTINELS = ("n4", "n5", "n6")
TAKES_DATA = "take its data along"
#: The meaning of the words that follow a request to Elasticsearch.
CONDITIONS = {
    "lists it again": lambda reply, node: node in {row["name"] for row in reply},
    "is green": lambda reply, node: reply["status"] == "green",
}


def program_of(name):
    require(name)
    model = find_installed(name)
    return locate(driver_for(model, model.build({})).server)


@pytest.fixture
def report_of(command, tmp_path):
    def audit(files):
        command("audit", write(tmp_path, files), "--jobs", 1, "--format", "json")
        (report,) = json.loads(command.out)["clusters"]
        return report

    return audit


def elasticsearch(program, steps, words, emit):
    """Take the steps, with only the precautions and the waits that the words name.

    Return the number of clusters, and the acknowledged documents that some node cannot read.
    """
    driver = Zen2Driver(ElasticsearchZen2(initial_master_nodes="1"))
    attach(driver, program)
    driver.join(NODES)
    settings = driver.discovery("n1")
    numbers = count()
    written = []

    def store(node):
        path = f"orders/_doc/{next(numbers)}"
        # The driver returns only replies with the status 200, which a repeated write has.
        if any(driver.call(node, "PUT", f"{path}?timeout=1s", {"kept": True}) for _ in range(2)):
            written.append(path)

    def is_met(node, path, condition):
        reply = driver.call(node, "GET", f"{path}?format=json")
        return reply and CONDITIONS[condition](reply, node)

    def delay_discovery(node):
        """A founder joins the others if it finds them before its own election, which is a race."""
        driver.hosts.block(link for link in permutations(NODES, 2) if node in link)
        until(f"{node} has a cluster", partial(driver.cluster_uuid, node), 180)
        driver.hosts.block([])

    def has_index():
        # Each pair of nodes has the only copies of one shard.
        driver.call("n1", "PUT", "orders", {"settings": {"number_of_shards": 3}})
        return driver.call("n1", "GET", "orders")

    def has_documents():
        store("n1")
        return len(written) == 20

    # The first requests to a busy server can time out.
    until("the index exists", has_index, 180)
    until("every shard has its replica", partial(is_met, "n1", "_cluster/health", "is green"), 180)
    until("20 writes are acknowledged", has_documents, 180)
    for rules in steps:
        if BOOTSTRAP in rules:
            settings = {k: v for k, v in settings.items() if k != "cluster.initial_master_nodes"}
        for node, other in zip(NODES, (*NODES[1:], NODES[0]), strict=True):
            # Each edit of the Compose file replaces the container, which has no volume yet.
            stop(driver.hosts, node)
            is_empty = TAKES_DATA not in words
            if is_empty:
                driver.hosts.wipe(node)
            driver.launch(node, settings)
            if is_empty and settings.get("cluster.initial_master_nodes") == [node]:
                delay_discovery(node)
            store(other)
            for path, condition in re.findall(r"`GET (\S+)` ([^,.]+)", words):
                until(f"{path} {condition}", partial(is_met, node, path, condition), 180)
            if driver.cluster_uuid(node) not in (None, driver.cluster_uuid(other)):
                return 2, None
            store(node)
    missing = [path for path in written for node in NODES if not driver.call(node, "GET", path)]
    return len({*map(driver.cluster_uuid, NODES)}), missing


@pytest.fixture
def founder(report_of):
    """The run on real servers, and the steps and the caution that the audit prints for them."""
    run = partial(elasticsearch, program_of("elasticsearch-zen2"))
    report = report_of(elasticsearch_with_one_founder())
    assert sequence(report) == [[BOOTSTRAP, NO_VOLUME]]
    return run, sequence(report), report["caution"]


def test_elasticsearch_keeps_one_cluster_and_all_documents(founder):
    run, steps, words = founder
    assert run_isolated(partial(run, steps, words)) == (1, [])


def test_elasticsearch_keeps_all_documents_by_the_printed_wait_alone(founder):
    run, steps, words = founder
    assert run_isolated(partial(run, steps, words.replace(TAKES_DATA, ""))) == (1, [])


def test_elasticsearch_loses_documents_if_an_empty_node_only_has_to_be_listed(founder):
    run, steps, _ = founder
    _, missing = run_isolated(partial(run, steps, "`GET _cat/nodes` lists it again"))
    assert missing


def test_elasticsearch_splits_if_the_storage_comes_first(founder):
    run, _, words = founder
    steps = [[NO_VOLUME], [BOOTSTRAP]]
    clusters, _ = run_isolated(partial(run, steps, words.replace(TAKES_DATA, "")))
    assert clusters == 2


def etcdctl(node, *arguments):
    command = ["etcdctl", f"--endpoints={ADDRESS[node]}:2379", *arguments]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return "" if done.returncode else done.stdout


def etcd(program, steps, takes_data, emit):
    """Return the acknowledged keys that a member which answers does not have."""
    hosts = Hosts(NODES)
    joined = {"ETCD_INITIAL_CLUSTER_STATE": "existing"}
    settings = {"n1": etcd_members.variables("n1", ["n1"])}
    hosts.start("n1", [program], settings["n1"])
    written = []

    def store(node):
        key = f"key{len(written)}"
        until("a write succeeds", lambda: etcdctl(node, "put", key, "kept"))
        written.append(key)

    for size, node in enumerate(NODES[1:], 2):
        store("n1")
        url = f"--peer-urls={etcd_members.peer_url(node)}"
        until("the member is added", partial(etcdctl, "n1", "member", "add", node, url))
        settings[node] = etcd_members.variables(node, NODES[:size]) | joined
        hosts.start(node, [program], settings[node])
        store(node)
    if LISTS_ITSELF in steps[0]:
        settings = {node: etcd_members.variables(node, NODES) | joined for node in NODES}
    # Without its data, a member that lists the others does not rejoin, so the move ends there.
    for node in NODES if takes_data else NODES[:1]:
        stop(hosts, node)
        store(NODES[NODES.index(node) - 1])
        if takes_data:
            shutil.copytree(hosts.data(node), hosts.folder(node) / "volume")
        else:
            # Once the leader reaches an empty member, that exits. Until then, it may accept writes.
            hosts.block(link for link in permutations(NODES, 2) if node in link)
        hosts.wipe(node)
        hosts.start(node, [program], settings[node] | {"ETCD_DATA_DIR": "volume"})
        if within(10, partial(etcdctl, node, "get", "key0", "-w", "json")) or takes_data:
            store(node)
    replies = [etcdctl(node, "get", "--prefix", "--keys-only", "key") for node in NODES]
    return sorted(
        {key for reply in replies if reply for key in written if key not in reply.split()}
    )


def test_etcd_keeps_all_keys_and_does_not_split_if_a_member_returns_empty(report_of):
    program = program_of("etcd")
    report = report_of(grown_etcd())
    steps = sequence(report)
    assert steps == [[LISTS_ITSELF, NO_VOLUME]]
    assert TAKES_DATA in report["caution"]
    assert run_isolated(partial(etcd, program, steps, True)) == []
    assert run_isolated(partial(etcd, program, steps, False)) == []
    assert run_isolated(partial(etcd, program, [[NO_VOLUME], [LISTS_ITSELF]], False))


def redis_files():
    instance = 'requirepass word\nsave ""\nappendonly no\nrepl-diskless-sync-delay 0\n'
    replica = f"{instance}masterauth word\nreplicaof {ADDRESS['n1']} 6379\n"
    sentinel = (
        f"sentinel monitor shop {ADDRESS['n1']} 6379 2\nsentinel auth-pass shop word\n"
        "sentinel down-after-milliseconds shop 5000\n"
    )
    instances = {"n1/redis.conf": instance, "n2/redis.conf": replica, "n3/redis.conf": replica}
    return instances | {f"{node}/sentinel.conf": sentinel for node in SENTINELS}


def redis(program, commands, emit):
    """Run the commands on every data node, and restart each in turn. Return the missing keys."""
    hosts = Hosts([*NODES, *SENTINELS])
    written = []

    def cli(node, *arguments):
        return output_of(["redis-cli", "-h", ADDRESS[node], "-a", "word", *arguments])

    def start(node):
        hosts.start(node, [program, "redis.conf"])
        hosts.await_port(node, 6379, 60)

    def store():
        running = filter(hosts.alive, NODES)
        master = next((node for node in running if cli(node, "ROLE").startswith("master")), None)
        key = f"key{len(written)}"
        if master and cli(master, "SET", key, "kept").strip() == "OK":
            written.append(key)
        return key in written

    def is_linked():
        return sum("master_link_status:up" in cli(node, "INFO") for node in NODES) == 2

    for name, text in redis_files().items():
        (hosts.folder("n1").parent / name).write_text(text)
    for node in NODES:
        start(node)
    until("the replicas are linked", is_linked)
    for node in SENTINELS:
        hosts.start(node, [program, "sentinel.conf", "--sentinel"])
    for arguments in commands:
        until("a write succeeds", store)
        for node in NODES:
            assert cli(node, *arguments).strip() == "OK"
            until("the log is written", lambda n=node: "rewrite_in_progress:0" in cli(n, "INFO"))
            cli(node, "CONFIG", "REWRITE")
    for node in reversed(NODES):
        until("a write succeeds", store)
        stop(hosts, node)
        start(node)
        until("the replicas are linked", is_linked, 60)
    return sorted({key for key in written for node in NODES if "kept" not in cli(node, "GET", key)})


def test_redis_keeps_all_keys_through_a_restart_after_both_remedies(report_of):
    program = program_of("redis-sentinel")
    report = report_of(redis_files())
    rules = [rule for step in sequence(report) for rule in step]
    assert rules == ["redis/empty-restart", "redis/replication-auth"]
    commands = []
    for rule in rules:
        (finding,) = (f for f in report["findings"] if f["rule"] == rule)
        texts = [text for p in finding["procedures"] for text in (p["summary"], *p["steps"])]
        arguments = Advice(texts).arguments("CONFIG SET ", PASSWORD="word")
        commands.append(arguments[arguments.index("CONFIG") :])
    assert run_isolated(partial(redis, program, commands)) == []
    assert run_isolated(partial(redis, program, commands[1:]))
