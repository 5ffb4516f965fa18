"""A cluster holds only if its joins can connect all its servers."""

import pytest

from tests.support.systems import audited, inventory, write

AGENT = "agent -server -bootstrap-expect 3 -data-dir /d"


def is_joined(path, files):
    (cluster,) = audited(write(path, files))
    assert cluster.checks[0].values["nodes"] == 3
    return not cluster.checks[0].spec.unspecified


def compose(*joins):
    services = (
        f"  c{n}:\n    image: consul\n    command: {AGENT} {join}\n"
        for n, join in enumerate(joins, 1)
    )
    return {"compose.yaml": "services:\n" + "".join(services)}


@pytest.mark.parametrize(
    ("target", "joined"),
    [
        ("c1", True),
        ("shop_c1_1", True),
        ("tasks.shop_c1", True),
        ("'provider=aws tag_key=a tag_value=b'", True),
        ("shop-c1-1", True),
        ("consul-c1", False),
        ("consul1", False),
        ("172.17.0.2", False),
        ("127.0.0.1", False),
    ],
)
def test_containers_have_only_the_names_of_their_project(tmp_path, target, joined):
    join = f"-retry-join {target}"
    assert is_joined(tmp_path, compose("", join, join)) == joined


def test_the_name_of_a_node_is_not_that_of_its_container(tmp_path):
    assert not is_joined(tmp_path, compose("-node first", "-join first", "-join first"))


@pytest.mark.parametrize(("network", "joined"), [("", False), ("--network n", True)])
def test_the_default_bridge_resolves_no_name(tmp_path, network, joined):
    script = "".join(f"docker run {network} --name c{n} consul {AGENT} -join c1\n" for n in "123")
    assert is_joined(tmp_path, {"up.sh": script}) == joined


@pytest.mark.parametrize(
    ("target", "joined"),
    [("10.0.0.1", True), ("consul.example.com", True), ("10.0.9.1", False), ("localhost", False)],
)
def test_an_address_of_no_machine_connects_nothing(tmp_path, target, joined):
    vagrantfile = f"""Vagrant.configure(2) do |config|
      (1..3).each do |n|
        config.vm.define "c#{{n}}" do |c|
          c.vm.network "private_network", ip: "10.0.0.#{{n}}"
          c.vm.provision "shell", inline: "consul {AGENT} -retry-join {target}"
        end
      end
    end"""
    assert is_joined(tmp_path, {"Vagrantfile": vagrantfile}) == joined


@pytest.mark.parametrize(
    ("join", "joined"),
    [('retry_join = ["c1"]', True), ("", False), ('retry_join = ["::1"]', False)],
)
def test_a_shared_file_needs_a_join(tmp_path, join, joined):
    file = f"server = true\nbootstrap_expect = 3\n{join}"
    assert is_joined(tmp_path, {"server.hcl": file}) == joined


def test_a_managed_cluster_has_no_row(tmp_path):
    write(tmp_path, {"main.tf": 'resource "hcp_consul_cluster" "main" {\n  tier = "plus"\n}\n'})
    assert not inventory(tmp_path).found.problems


def test_the_auto_join_of_old_releases_counts(tmp_path):
    file = 'server = true\nbootstrap_expect = 3\nretry_join_ec2 {\n  tag_key = "a"\n}'
    assert is_joined(tmp_path, {"server.hcl": file})


@pytest.mark.parametrize(
    ("ports", "alone"),
    [
        ("-p 80:8500", True),
        ("-p 80:8500 --net overlay", False),
        ("-p 8301:8301", False),
        ("", False),
    ],
)
def test_a_container_that_nothing_can_join_is_alone(tmp_path, ports, alone):
    script = f'[ -f "$2" ] || docker run --name "$1" {ports} consul agent -server -bootstrap'
    (cluster,) = audited(write(tmp_path, {"up.sh": script}))
    assert bool(cluster.problems) != alone


def first_and_others(name):
    common = f'server = true\nnode_name = "{name}"\n'
    others = 'bootstrap_expect = 3\nretry_join = ["a", "b", "c"]'
    return {"first.hcl": f"{common}bootstrap = true", "others.hcl": common + others}


def test_a_file_in_bootstrap_mode_starts_the_cluster_beside_it(tmp_path):
    (cluster,) = audited(write(tmp_path, first_and_others("__NAME__")))
    assert cluster.checks[0].values["bootstrap_expect"] == "1,3,3"


def test_such_a_file_is_alone_only_by_a_guess(tmp_path):
    first, _ = audited(write(tmp_path, first_and_others("a")))
    assert "do not join this one" in first.target.cluster.doubt


@pytest.mark.parametrize(("tag", "starts"), [("0.8.5", True), ("1.7.3", False), ("latest", False)])
def test_later_releases_reject_the_old_auto_join(tmp_path, tag, starts):
    files = compose("-config-file /a.json") | {"a.json": '{"retry_join_ec2": {"tag_key": "a"}}'}
    service = f"image: consul:{tag}\n    volumes: [./a.json:/a.json]"
    files["compose.yaml"] = files["compose.yaml"].replace("image: consul", service)
    (cluster,) = audited(write(tmp_path, files))
    assert ("removed retry_join_ec2" in str(cluster.problems)) != starts


@pytest.mark.parametrize(("more", "assumed"), [("", False), (" -retry-join c2", True)])
def test_a_server_without_joins_may_have_to_start_first(tmp_path, more, assumed):
    join = f"-retry-join c1{more}"
    (cluster,) = audited(write(tmp_path, compose("", join, join)))
    assert ("starts first" in str(cluster.checks[0].spec.assumptions)) == assumed


def test_two_containers_of_one_name_are_not_two_servers(tmp_path):
    files = {
        "main.tf": 'resource "aws_instance" "a" {\n  user_data = file("a.sh")\n}',
        "a.sh": "#!/bin/sh\n"
        + "".join(f"docker run --name c consul {AGENT} -node {n}\n" for n in "ab"),
    }
    (cluster,) = audited(write(tmp_path, files))
    assert "same name" in cluster.problems[0].message
