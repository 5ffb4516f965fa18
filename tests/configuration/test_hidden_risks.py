"""Deployments whose settings are sound, but whose storage, network or installation is not."""

import pytest

from tests.support.systems import audited, inventory, write

AGENT = "consul agent -server -retry-join 10.0.0.1 -bootstrap-expect 3"
VAGRANTFILE = """Vagrant.configure("2") do |config|
  (1..3).each do |i|
    config.vm.define "n#{i}" do |node|
      node.vm.network :private_network, :ip => "10.0.0.#{i}"
      node.vm.provision "shell", path: "start.sh"
    end
  end
end
"""


@pytest.mark.parametrize(
    ("before", "directory", "ephemeral"),
    [
        ("", "/d", False),
        ("", "/dev/shm/consul", True),
        ("", "/run/consul", True),
        ("", "/runtime", False),
        ("mount -t tmpfs -o size=1g tmpfs /d", "/d/consul", True),
        ("mount -t ramfs none /d", "/d", True),
        ("mount -t tmpfs tmpfs /e", "/d", False),
        ("if grep -q x /proc/mounts; then :; else mount -t tmpfs tmpfs /d; fi", "/d", True),
    ],
)
def test_a_data_directory_in_memory(tmp_path, before, directory, ephemeral):
    files = {"Vagrantfile": VAGRANTFILE, "start.sh": f"{before}\n{AGENT} -data-dir {directory}\n"}
    (row,) = audited(write(tmp_path, files))
    assert ("ephemeral" in row.checks[0].spec.parameters) is ephemeral


@pytest.mark.parametrize(("directory", "ephemeral"), [("/dev/shm/zk", True), ("/var/zk", False)])
def test_a_settings_file_with_its_data_in_memory(tmp_path, directory, ephemeral):
    servers = "".join(f"server.{n}=zk{n}:2888:3888\n" for n in "123")
    text = f"dataDir={directory}\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n{servers}"
    (row,) = audited(write(tmp_path, {"zoo.cfg": text}))
    assert ("ephemeral" in row.checks[0].spec.parameters) is ephemeral


@pytest.mark.parametrize(
    ("docker", "driver", "doubted"),
    [
        ("docker -H h{}", "bridge", True),
        ("docker -H h{}", "overlay", False),
        ("docker", "bridge", False),
    ],
)
def test_networks_on_several_docker_hosts(tmp_path, docker, driver, doubted):
    agent = "consul:1.15 agent -server -bootstrap-expect 3 -retry-join c1"
    script = "".join(
        f"{docker.format(n)} network create -d {driver} n\n"
        f"{docker.format(n)} run -d --name c{n} --net n {agent}\n"
        for n in "123"
    )
    (row,) = audited(write(tmp_path, {"up.sh": script}))
    assert ("one Docker host" in row.target.cluster.doubt) is doubted


@pytest.mark.parametrize("edit", ["", "sed -i s/3/1/ /usr/local/bin/run.sh"])
def test_an_edited_copy_of_a_start_script_is_reported(tmp_path, edit):
    files = {
        "start.sh": f"#!/bin/sh\n{AGENT} -data-dir /d\n",
        "install.sh": f"#!/bin/sh\ncp start.sh /usr/local/bin/run.sh\n{edit}\n",
    }
    problems = inventory(write(tmp_path, files)).found.problems
    assert ["edits a copy" in problem.message for problem in problems] == [True] * bool(edit)
