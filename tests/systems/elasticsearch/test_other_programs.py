"""Files that only resemble those of Elasticsearch, and probes for its own."""

import pytest

from tests.support.systems import audited, inventory, write


@pytest.mark.parametrize(("folder", "reported"), [("beat/modules.d", False), ("config", True)])
def test_a_script_edits_an_absent_file(tmp_path, folder, reported):
    files = {"up.sh": f"sed -i s/a/b/ {folder}/elasticsearch.yml"}
    assert bool(inventory(write(tmp_path, files)).found.problems) == reported


@pytest.mark.parametrize(("name", "reported"), [("master", False), ("initial_master", True)])
def test_a_variable_for_masters(tmp_path, name, reported):
    files = {"up.py": f"{name}_nodes = ['a', 'b']"}
    assert bool(inventory(write(tmp_path, files)).found.problems) == reported


def test_a_new_machine_lacks_the_server(tmp_path):
    files = {
        "Vagrantfile": 'Vagrant.configure("2") do |c|\n  c.vm.provision "shell", path: "up.sh"\nend',
        "up.sh": "if [ ! -f /usr/share/elasticsearch/bin/elasticsearch ]; then\n"
        "apt-get install elasticsearch\n/etc/init.d/elasticsearch start\n"
        "echo 'discovery.type: single-node' > /etc/elasticsearch/elasticsearch.yml\nfi\n"
        "/etc/init.d/elasticsearch restart\n",
    }
    (row,) = audited(write(tmp_path, files))
    assert not row.problems
    assert len(row.target.cluster.servers) == 1
