"""Servers with a default name and disjoint peers: two clusters, or one with wrong lists."""

import json

import pytest

from tests.support.systems import audited, write

EAST = ["10.1.0.1", "10.1.0.2", "10.1.0.3"]
WEST = ["10.2.0.1", "10.2.0.2", "10.2.0.3"]


def consul(host, peers, **changes):
    settings = {"server": True, "data_dir": "/d", "node_name": name(host), "bind_addr": host}
    settings |= {"bootstrap_expect": len(peers), "retry_join": peers, **changes}
    return {"consul.json": json.dumps(settings)}


def elasticsearch(host, peers, **changes):
    settings = {"cluster.name": "elasticsearch", "node.name": name(host), "network.host": host}
    settings |= {"discovery.seed_hosts": peers, "cluster.initial_master_nodes": names(peers)}
    settings |= changes
    lines = (f"{key}: {json.dumps(value)}\n" for key, value in settings.items() if value)
    return {"elasticsearch.yml": "".join(lines)}


def mongodb(host, peers):
    files = {"mongod.conf": f"net:\n  bindIp: {host}\nreplication:\n  replSetName: rs0\n"}
    members = [{"_id": id, "host": peer} for id, peer in enumerate(peers)]
    script = f"rs.initiate({json.dumps({'_id': 'rs0', 'members': members})})"
    return files | ({"init.js": script} if host == peers[0] else {})


def sentinel(host, peers):
    return {"sentinel.conf": f"bind {host}\nsentinel monitor mymaster {peers[0]} 6379 2\n"}


def name(host):
    return f"n{host.replace('.', '')}"


def names(hosts):
    return [*map(name, hosts)]


def sizes(folder, files_of, sides=(EAST, WEST), **changes):
    servers = [files_of(host, side, **changes) for side in sides for host in side]
    files = {f"host{n}/{file}": own[file] for n, own in enumerate(servers, 1) for file in own}
    return [len(row.target.cluster.servers) for row in audited(write(folder, files))]


@pytest.mark.parametrize("files_of", [consul, elasticsearch, mongodb, sentinel])
def test_complete_groups_with_disjoint_peers_are_two_clusters(tmp_path, files_of):
    assert sizes(tmp_path, files_of) == [3, 3]


@pytest.mark.parametrize("files_of", [consul, elasticsearch, mongodb, sentinel])
def test_a_pair_is_one_side_of_a_split_brain(tmp_path, files_of):
    assert sizes(tmp_path, files_of, (EAST, WEST[:2])) == [5]


@pytest.mark.parametrize(
    ("files_of", "changes"),
    [
        (consul, {"bootstrap_expect": 5}),
        (consul, {"bootstrap_expect": 0}),
        (consul, {"datacenter": "paris"}),
        (elasticsearch, {"cluster.name": "shop"}),
        (elasticsearch, {"cluster.initial_master_nodes": names(EAST)}),
        (elasticsearch, {"cluster.initial_master_nodes": [*"abcde"]}),
        (elasticsearch, {"gateway.expected_data_nodes": 6}),
        (elasticsearch, {"discovery.zen.minimum_master_nodes": 4}),
        (elasticsearch, {"discovery.seed_providers": "file"}),
        (elasticsearch, {"cluster.name": "", "cluster.initial_master_nodes": names(EAST + WEST)}),
    ],
)
def test_a_chosen_name_or_a_larger_size_shows_one_cluster(tmp_path, files_of, changes):
    assert sizes(tmp_path, files_of, **changes) == [6]


@pytest.mark.ci
def test_nodes_without_a_bootstrap_list_wait_for_those_with_one(tmp_path):
    def files_of(host, peers):
        initial = names(EAST) if host in EAST else []
        return elasticsearch(host, peers, **{"cluster.initial_master_nodes": initial})

    assert sizes(tmp_path, files_of) == [6]


@pytest.mark.ci
@pytest.mark.parametrize("joins", [[WEST[0], EAST[0]], ["consul.example.net"], ["provider=aws"]])
def test_a_join_that_may_reach_the_other_group_keeps_one_cluster(tmp_path, joins):
    def files_of(host, peers):
        return consul(host, peers, retry_join=joins if host in WEST else peers)

    assert sizes(tmp_path, files_of) == [6]


def consul_service(side):
    command = f"agent -server -bootstrap-expect 3 -retry-join {side[0]}"
    return {"image": "hashicorp/consul:1.20", "command": command}


def elasticsearch_service(side):
    settings = ("discovery.seed_hosts", "cluster.initial_master_nodes")
    environment = dict.fromkeys(settings, ",".join(side))
    return {"image": "elasticsearch:7.17.28", "environment": environment}


@pytest.mark.ci
@pytest.mark.parametrize("service_of", [consul_service, elasticsearch_service])
def test_complete_groups_in_one_project_are_two_clusters(tmp_path, service_of):
    services = {own: service_of(s) | {"hostname": own} for s in ("abc", "xyz") for own in s}
    rows = audited(write(tmp_path, {"compose.yml": json.dumps({"services": services})}))
    assert [len(row.target.cluster.servers) for row in rows] == [3, 3]
