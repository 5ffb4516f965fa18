"""Hosts that are meant as one cluster do not pass one by one, and separate servers stay separate."""

import pytest

from tests.support import host_folders as hosts
from tests.support.host_folders import DEPLOYMENTS, ORDERS, UNLISTED, USERS, edited, placed, tree
from tests.support.systems import audited, write

WORDS = placed(ORDERS, "{word}/")
ON_LOOPBACK = edited(UNLISTED, r"10\.1\.0\.\d", "127.0.0.1")
ONE_UNLISTED = edited(hosts.zookeeper, r"server\..*\n", "", (3,))


@pytest.fixture
def read(tmp_path):
    return lambda files: audited(write(tmp_path, files))


def sizes(rows):
    return sorted(len(row.target.cluster.servers) for row in rows)


@pytest.mark.ci
@pytest.mark.parametrize(
    "files",
    [
        UNLISTED,
        DEPLOYMENTS["etcd_compose_unlisted"],
        DEPLOYMENTS["etcd_unnamed"],
        edited(UNLISTED, r"10\.1\.0\.(\d):", r"127.0.0.1:\1"),
    ],
    ids=["files", "projects", "unnamed", "ports of one machine"],
)
def test_etcd_members_with_only_a_token_each_form_their_own_cluster(read, files):
    (row,) = read(tree(files, WORDS))
    assert row.checks[0].spec.parameters["initial_cluster"].value == "1/2/3"


@pytest.mark.parametrize(
    "files",
    [
        edited(UNLISTED, r"(?s)name: (\w+)(.*token: )\w+", r"name: \1\2\1"),
        edited(UNLISTED, "token: orders", "token: ${TOKEN}"),
        edited(DEPLOYMENTS["etcd_lists_itself"], "token: orders", "token: etcd-cluster"),
        ON_LOOPBACK,
        edited(
            edited(DEPLOYMENTS["etcd_compose_unlisted"], r'.*"network_mode".*\n', ""),
            r"10\.1\.0\.\d",
            "server",
        ),
    ],
    ids=["own tokens", "unset token", "default token", "one port", "own networks"],
)
def test_single_etcd_members_stay_separate(read, files):
    assert sizes(read(tree(files, WORDS))) == [1, 1, 1]


@pytest.mark.parametrize(
    ("files", "message"),
    [
        (DEPLOYMENTS["kafka_repeated_id"], "two nodes have the id 2"),
        (edited(hosts.kafka_with_zookeeper, r"broker.id=\d", "broker.id=0"), "have the id 0"),
        (edited(DEPLOYMENTS["kafka_repeated_id"], r"://[\d.]+", "://"), "have the id 2"),
        (DEPLOYMENTS["rocketmq_repeated_id"], "'n2' is used twice"),
    ],
    ids=["voters", "only machines differ", "no machines", "DLedger"],
)
def test_a_host_that_repeats_an_id_is_reported(read, files, message):
    (row,) = read(tree(files, WORDS))
    assert message in row.problems[0].message


@pytest.mark.ci
def test_variants_of_one_server_are_no_hosts(read):
    variants = dict.fromkeys(("plain/", "sasl/", "ssl/"), ORDERS[0])
    assert sizes(read(tree(edited(hosts.kafka_combined, r"://[\d.]+", "://"), variants))) == [1] * 3


@pytest.mark.ci
def test_a_spare_copy_of_a_host_is_no_member(read):
    files = tree(hosts.rocketmq_dledger, WORDS | {"old/": ORDERS[0]})
    assert not any(row.problems for row in read(files))


def test_sites_whose_brokers_use_the_same_names_of_zookeepers_stay_separate(read):
    files = edited(hosts.kafka_with_zookeeper, r"[\d.]+\.(\d):2181", r"zk\1:2181")
    sites = placed(ORDERS, "east/{word}-"), placed(USERS, "west/{word}-")
    assert sizes(read(tree(files, *sites))) == [3, 3]


@pytest.mark.ci
def test_masters_with_name_servers_of_their_own_stay_separate(read):
    masters = edited(hosts.rocketmq_addressed, r"brokerId.*\nbrokerRole.*\n", "")
    files = edited(masters, "namesrvAddr.*", "namesrvAddr = localhost:9876")
    assert sizes(read(tree(files, WORDS))) == [1, 1, 1]


def test_a_server_without_a_list_takes_the_vacant_seat(read):
    assert sizes(read(tree(ONE_UNLISTED, WORDS))) == [3]


@pytest.mark.ci
def test_a_server_that_is_called_standalone_takes_no_seat(read):
    folders = dict(zip(("a/", "b/", "standalone/"), ORDERS, strict=True))
    assert sizes(read(tree(ONE_UNLISTED, folders))) == [1, 2]


@pytest.mark.ci
def test_it_is_a_guess_that_a_server_fills_neither_of_two_vacancies(read):
    rows = read(tree(ONE_UNLISTED, *hosts.LAYOUTS["named hosts"]))
    singles = [row.target.cluster for row in rows if len(row.target.cluster.servers) == 1]
    assert [[guess.id for guess in c.guesses] for c in singles] == [["members/separate"]] * 2


@pytest.mark.ci
def test_equal_broker_files_are_one_group_with_its_controllers(read):
    rows = read(tree(DEPLOYMENTS["rocketmq_assigned_ids"], WORDS))
    assert [row.checks[0].spec.parameters["nodes"].value for row in rows] == [3, 3]


@pytest.mark.ci
@pytest.mark.parametrize("form", ["{word}/", "brokers/{word}/"])
def test_brokers_find_controllers_under_other_names_or_in_another_folder(read, form):
    addresses = r"mq\1:9878" if form == "{word}/" else r"\g<0>"
    files = edited(hosts.rocketmq_controlled, r"10\.1\.0\.(\d):9878", addresses)
    both = tree(files, placed(ORDERS, form))
    controllers = placed(ORDERS, form.replace("brokers", "controllers"))
    brokers = {path: text for path, text in both.items() if path.endswith("broker.conf")}
    assert sizes(read(brokers | tree(hosts.rocketmq_controllers, controllers))) == [6, 6]


@pytest.mark.ci
def test_hosts_of_two_clusters_may_alternate(read):
    clusters = placed(ORDERS, "{0.number}a/"), placed(USERS, "{0.number}b/")
    rows = read(tree(DEPLOYMENTS["rocketmq_default_names"], *clusters))
    endings = [
        {node.place.file.split("/")[-2][-1] for node in r.target.cluster.nodes} for r in rows
    ]
    assert endings == [{"a"}, {"b"}]


@pytest.mark.ci
def test_the_name_of_a_service_does_not_join_two_clusters(read):
    assert sizes(read(tree(hosts.etcd_compose, *hosts.LAYOUTS["side by side"]))) == [3, 3]


@pytest.mark.parametrize(
    ("deployment", "layout", "expected"),
    [("mongodb", "words", [3]), ("mongodb_any_address", "environments of a host", [3, 3])],
)
def test_replica_sets_need_no_numbered_folders(read, deployment, layout, expected):
    assert sizes(read(tree(DEPLOYMENTS[deployment], *hosts.LAYOUTS[layout]))) == expected


@pytest.mark.parametrize(
    ("path", "address", "expected"),
    [
        ("{word}/redis.conf", "cluster-announce-ip 10.0.0.{n}", [6]),
        ("db{n}/etc/redis/redis.conf", "bind 127.0.0.1 10.0.0.{n}", [6]),
        ("{side}/{word}/redis.conf", "bind 10.0.0.{n}", [3, 3]),
        ("{side}-{place}/redis.conf", "bind 10.0.0.{n}", [3, 3]),
        ("{side}/700{place}.conf", "bind 10.0.0.{n}", [3, 3]),
        ("{word}/redis.conf", "bind 0.0.0.0", [1] * 6),
    ],
)
def test_the_hosts_of_a_redis_cluster_are_known_by_their_addresses(read, path, address, expected):
    files = {}
    for n, word in enumerate(["alpha", "bravo", "charlie", "delta", "echo", "foxtrot"], 1):
        name = path.format(n=n, word=word, side="east" if n <= 3 else "west", place=n % 3)
        files[name] = f"cluster-enabled yes\n{address.format(n=n)}\n"
    assert sizes(read(files)) == expected
