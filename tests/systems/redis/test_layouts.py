"""Sizes, quoted commands and spare files."""

import pytest

from splitbrain.audit.checking import describe
from tests.support.systems import audited, write
from tests.systems.redis.deployments import assert_values, checks_in, problems_in
from tests.systems.redis.services import COPY, compose

NODES = compose(**{f"n{n}": {"command": "redis-server --cluster-enabled yes"} for n in range(6)})
CREATE = "redis-cli --cluster create " + " \\\n ".join(f"n{n}:6379" for n in range(6))
MONITOR = "sentinel monitor m master 6379 2\n"
WATCHED = compose(
    master={},
    replica={"command": "redis-server --replicaof master 6379"},
    sentinel={"command": COPY, "volumes": ["./s.conf:/etc/s.conf"], "scale": 3},
)


def sizes(folder, files):
    return sorted(describe(row).nodes for row in audited(write(folder, files)))


def test_the_size_counts_replicas(tmp_path):
    assert sizes(tmp_path / "a", NODES | {"up.sh": f"{CREATE} --cluster-replicas 1"}) == ["6"]
    assert sizes(tmp_path / "b", {"redis.conf": "cluster-enabled yes"}) == ["6 or more"]


@pytest.mark.release
@pytest.mark.parametrize(
    ("files", "masters"),
    [
        ({"README.md": f"Run `{CREATE}`"}, 6),
        ({"docs/setup.md": "redis-cli --cluster-replicas 0 --cluster create $(addresses)"}, 6),
        ({"up.sh": f"expect <<E\nspawn {CREATE} --cluster-replicas 0\nE"}, 6),
        ({"README.md": CREATE, "up.sh": f"{CREATE} --cluster-replicas 1"}, 3),
        ({"README.md": "redis-cli --cluster create a:1 b:1 c:1"}, 3),
        ({"README.md": "Then use redis-cli --cluster create as usual."}, 3),
        ({"other/README.md": CREATE}, 3),
    ],
)
def test_a_quoted_command_is_the_last_resort(tmp_path, files, masters):
    (check,) = checks_in(tmp_path, NODES | files)
    assert_values(check, nodes=masters, replicas=6 // masters - 1)


def test_two_commands_create_one_cluster(tmp_path):
    files = {"a.sh": CREATE, "b.sh": "redis-cli --cluster create $NODES --cluster-replicas 0"}
    assert len(checks_in(tmp_path, NODES | files)) == 1


def test_a_sentinel_that_monitors_a_container_has_no_peers_elsewhere(tmp_path):
    files = compose(master={}, sentinel={"command": COPY, "volumes": ["./s.conf:/etc/s.conf"]})
    (check,) = checks_in(tmp_path, files | {"s.conf": MONITOR})
    assert not check.spec.unspecified
    assert_values(check, nodes=1, replicas=0)


@pytest.mark.parametrize(
    ("files", "rows"),
    [
        ({"s.conf": MONITOR, "cluster.conf": "cluster-enabled yes"}, 2),
        ({"s.conf.template": MONITOR}, 1),
        ({"s.conf": MONITOR, "sentinel/a.conf": "sentinel monitor m {host} 6379 {quorum}"}, 1),
        ({"s.conf": MONITOR, "hosts/cluster.conf": "cluster-enabled yes"}, 2),
        ({"s.conf": MONITOR, "sentinel.conf": "sentinel monitor m 192.0.2.1 6379 1"}, 2),
    ],
)
def test_spare_files_beside_containers(tmp_path, files, rows):
    assert len(sizes(tmp_path, WATCHED | files)) == rows


def test_one_image_with_all_nodes_on_loopback(tmp_path):
    replicas = "redis-server --port $p --replicaof 127.0.0.1 6379"
    start = f"redis-server &\nfor p in 1 2; do {replicas} & done\nredis-sentinel /s.conf"
    files = {
        "Dockerfile": 'FROM redis:7.2\nCOPY start.sh s.conf /\nCMD ["bash", "/start.sh"]',
        "start.sh": start,
        "s.conf": "sentinel monitor m 127.0.0.1 6379 1",
    }
    (check,) = checks_in(tmp_path, files)
    assert_values(check, nodes=1, replicas=2)


@pytest.mark.parametrize(
    ("ports", "size"), [(["6379:6379"], "1"), (["6379:6379", "16379:16379"], "6 or more")]
)
def test_a_lone_cluster_node_whose_bus_is_closed(tmp_path, ports, size):
    files = compose(node={"command": "redis-server --cluster-enabled yes", "ports": ports})
    assert sizes(tmp_path, files) == [size]


def test_conditional_starts_give_no_size(tmp_path):
    start = "for p in 1 2 3; do nc -z a $p || redis-server --port $p --cluster-enabled yes; done"
    assert sizes(tmp_path, {"start.sh": start}) == [""]


@pytest.mark.parametrize(
    ("url", "folder"),
    [
        ("http://download.redis.io/redis-stable.tar.gz", "redis-stable"),
        ("https://github.com/redis/redis/archive/refs/tags/7.2.4.tar.gz", "redis-7.2.4"),
    ],
)
def test_other_names_of_the_release_archive(tmp_path, url, folder):
    script = f"""wget {url}
tar xzf {url.rpartition("/")[2]}
cd {folder}
sed -i 's/^appendonly no/appendonly yes/' redis.conf
for p in 1 2 3; do src/redis-server redis.conf --port $p --cluster-enabled yes & done"""
    (check,) = checks_in(tmp_path, {"install.sh": script})
    assert_values(check, nodes=3, appendonly=True)


def test_instances_that_ask_the_sentinels_for_their_role(tmp_path):
    start = "redis-cli -h s ping && exec redis-server --replicaof $$(cat /m) 6379; redis-server"
    write(tmp_path / "redis", compose(redis={"command": ["sh", "-c", start], "scale": 3}))
    sentinel = {"command": COPY, "volumes": ["./s.conf:/etc/s.conf"], "scale": 3}
    write(tmp_path / "s", compose(s=sentinel) | {"s.conf": "sentinel monitor m 192.0.2.1 6379 2"})
    (check,) = checks_in(tmp_path, {})
    assert_values(check, replicas=2)


def test_files_for_private_images_get_no_second_row(tmp_path):
    files = compose(
        **{name: {"image": f"acme/redis:{name}"} for name in ("master", "a", "sentinel")}
    )
    files |= {"sentinel.conf": MONITOR, "replica.conf": "replicaof master 6379"}
    files["master.conf"] = "appendonly yes"
    assert sizes(tmp_path, files) == ["3"]


def test_an_unresolved_image_with_a_prefixed_name_is_reported(tmp_path):
    container = "{name: '${PREFIX}-sentinel', image: '${IMAGE}'}"
    spec = f"{{replicas: 3, template: {{spec: {{containers: [{container}]}}}}}}"
    manifest = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: '${PREFIX}-sentinel'}\n"
    assert sizes(tmp_path, {"a.yml": f"{manifest}spec: {spec}"}) == ["3"]


@pytest.mark.parametrize(("count", "refused"), [(6, False), (12, True)])
def test_nodes_that_may_be_added_later(tmp_path, count, refused):
    files = compose(node={"command": "redis-server --cluster-enabled yes", "scale": count})
    files["up.sh"] = "redis-cli --cluster create $(addresses a) --cluster-replicas 1"
    files["more.sh"] = "redis-cli -h $1 cluster replicate $2"
    assert ("more.sh:1: the roles of the 12 nodes" in problems_in(tmp_path, files)) == refused


def test_a_quoted_command_that_lists_all_nodes_leaves_none_to_add(tmp_path):
    files = compose(node={"command": "redis-server --cluster-enabled yes", "scale": 8})
    members = " ".join(f"192.0.2.{n}:6379" for n in range(1, 9))
    files["README.md"] = (
        f"redis-cli --cluster create {members} --cluster-replicas 1\n"
        "redis-cli --cluster add-node 192.0.2.9:6379 192.0.2.1:6379"
    )
    (check,) = checks_in(tmp_path, files)
    assert_values(check, nodes=4, replicas=1)


def test_state_files_from_before_the_creation(tmp_path):
    files = {}
    for n in range(6):
        files[f"700{n}/redis.conf"] = f"port 700{n}\ncluster-enabled yes"
        files[f"700{n}/nodes.conf"] = f"{n:040} :0@0 myself,master - 0 0 0 connected"
    assert sizes(tmp_path, files) == ["6"]


def test_scripts_of_one_folder_start_one_cluster(tmp_path):
    start = "redis-server --cluster-enabled yes --port"
    files = {"add.sh": f"{start} $1 &\n{start} $2", "restart.sh": f"{start} $1"}
    assert len(sizes(tmp_path, files)) == 1


def test_an_unused_entry_point(tmp_path):
    files = WATCHED | {"s.conf": MONITOR, "start-sentinel.sh": "redis-sentinel /data/own.conf"}
    files["compose.yml"] = files["compose.yml"].replace("/data/ ", "/data/own.conf ")
    files["compose.yml"] = files["compose.yml"].replace("/data/s.conf", "/data/own.conf")
    assert sizes(tmp_path, files) == ["3"]


def test_a_spare_sentinel_does_not_take_another_projects_instances(tmp_path):
    sentinel = {"command": COPY, "volumes": ["./sentinel/a/s.conf:/etc/s.conf"], "scale": 3}
    replica = {"command": "redis-server --replicaof master 6379"}
    files = dict.fromkeys(("sentinel/a/s.conf", "sentinel/s.conf"), MONITOR)
    write(tmp_path / "ha", compose(master={}, replica=replica, sentinel=sentinel) | files)
    write(tmp_path / "plain", compose(master={}, replica=replica))
    assert sizes(tmp_path, {}) == ["3"]


def test_a_stock_image_does_not_contradict_the_file_beside_it(tmp_path):
    image = "FROM debian\nRUN apt-get install redis-sentinel\n"
    image += 'CMD ["redis-sentinel", "/etc/redis/sentinel.conf"]'
    files = {"Dockerfile": image, "sentinel.conf": "sentinel monitor mymaster 192.0.2.1 6379 1"}
    (check,) = checks_in(tmp_path, files)
    assert check.values["quorum"] == 1


def test_localhost_is_the_loopback_address(tmp_path):
    files = {
        f"sentinel{n}.conf": f"port 2638{n}\nsentinel monitor m {host} 6379 2"
        for n, host in enumerate(("localhost", "localhost", "127.0.0.1", "127.0.0.1"))
    }
    (check,) = checks_in(tmp_path, files)
    assert_values(check, nodes=4)


def test_a_replica_that_announces_the_host_of_its_master(tmp_path):
    replica = "redis-server --port 6380 --replicaof 192.0.2.1 6379 --replica-announce-ip 192.0.2.1"
    sentinel = {"command": COPY, "volumes": ["./s.conf:/etc/s.conf"], "scale": 3}
    files = compose(master={}, replica={"command": replica}, sentinel=sentinel)
    (check,) = checks_in(tmp_path, files | {"s.conf": "sentinel monitor m 192.0.2.1 6379 2"})
    assert_values(check, replicas=1)


def test_supervisord_as_the_entry_point(tmp_path):
    mounts = ["./s.conf:/s.conf", "./programs:/programs"]
    sentinel = {"entrypoint": "supervisord -c /programs", "volumes": mounts, "scale": 3}
    replica = {"command": "redis-server --replicaof master 6379"}
    files = compose(master={}, replica=replica, sentinel=sentinel)
    files |= {"s.conf": MONITOR, "programs": "[program:s]\ncommand=redis-sentinel /s.conf\n"}
    (check,) = checks_in(tmp_path, files)
    assert_values(check, nodes=3, replicas=1)


def test_nodes_that_are_named_after_their_role(tmp_path):
    nodes = {f"redismaster{n}": {"image": "example/redis-ready"} for n in range(3)}
    assert "example/redis-ready, which is not here" in problems_in(tmp_path, compose(**nodes))


def test_a_script_that_an_entry_point_writes_line_by_line(tmp_path):
    start = "echo exec redis-server --cluster-enabled yes >> /go.sh; sh /go.sh"
    nodes = {"n": {"image": "alpine", "command": ["sh", "-c", start], "scale": 6}}
    assert sizes(tmp_path, compose(**nodes)) == ["6"]
    assert not problems_in(tmp_path, {})


def test_added_nodes_join_each_variant_of_their_project(tmp_path):
    node = {"command": "redis-server --cluster-enabled yes"}
    files = NODES | {"compose-add.yml": compose(n7=node, n8=node)["compose.yml"]}
    files["compose.web.yml"] = "services: {web: {image: nginx, depends_on: [n1]}}"
    assert all(len(row.target.cluster.servers) == 8 for row in audited(write(tmp_path, files)))


def test_containers_take_precedence_over_the_files_that_they_ignore(tmp_path):
    replica = {"command": "redis-server --replicaof 192.0.2.1 6379"}
    sentinel = {"command": COPY, "volumes": ["./s.conf:/etc/s.conf"], "scale": 3}
    files = {"sentinel/s.conf": "sentinel monitor m 192.0.2.1 6379 2"}
    files |= {"master/conf/redis.conf": "port 6379\nappendonly yes"}
    files |= {"slave1/conf/redis.conf": "port 6379\nreplicaof 192.0.2.1 6379"}
    for name, service in {
        "master": {},
        "slave1": replica,
        "slave2": replica,
        "sentinel": sentinel,
    }.items():
        files[f"{name}/compose.yml"] = compose(**{name: service})["compose.yml"]
    (check,) = checks_in(tmp_path, files)
    assert_values(check, replicas=2, appendonly=False)


def test_another_sentinel_is_no_deployment(tmp_path):
    assert not problems_in(tmp_path, {"main.bicep": "var a = {\n  name: 'sentinel'\n}\n"})


def test_counts_that_a_script_sets_one_after_the_other(tmp_path):
    steps = ("up -d", "scale sentinel=5", "scale replica=2")
    files = {"s.conf": MONITOR, "up.sh": "".join(f"docker-compose {step}\n" for step in steps)}
    (check,) = checks_in(tmp_path, WATCHED | files)
    assert_values(check, nodes=5, replicas=2)


def test_a_create_command_above_two_clusters_gives_the_size_of_both(tmp_path):
    files = {f"{name}/redis.conf": "cluster-enabled yes" for name in ("orders", "billing")}
    files["create.sh"] = "redis-cli --cluster create a:1 b:1 c:1 d:1"
    assert sizes(tmp_path, files) == ["4", "4"]
