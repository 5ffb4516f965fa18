"""Input that resembles a harmless form, but that the real programs treat differently."""

import pytest

from splitbrain.audit.checking import prepare_all
from tests.support.systems import audited, inventory, write
from tests.systems.etcd.deployments import command


@pytest.mark.parametrize("host", ["__IP__", "$THIS_IP"])
def test_a_repeated_variable_is_one_address(tmp_path, host):
    listed = ",".join(f"e{n}=http://{host}:2380" for n in "123")
    text = f"ETCD_NAME=e2\nETCD_INITIAL_CLUSTER={listed}\n"
    (prepared,) = audited(write(tmp_path, {"etcd.conf": text}))
    assert "duplicate URL" in prepared.problems[0].message


def test_an_unset_variable_is_empty_in_an_installed_unit(tmp_path):
    listed = ",".join(f"e{n}=http://10.0.0.{n}:2380" for n in "123")
    files = {
        "site.yml": "- hosts: all\n  tasks:\n  - copy: src=etcd.service dest=/etc/systemd/system/",
        "hosts": "[etcd]\n10.0.0.[1:3]\n",
        "etcd.service": f"[Service]\nExecStart=/bin/etcd --name=${{N}} --initial-cluster={listed}",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert "cannot bootstrap" in prepared.problems[0].message


@pytest.mark.parametrize(
    "step", ["curl https://example.org/etcd/setup.deb.sh | bash", "/vagrant/cfssl-and-etcd.sh"]
)
def test_a_script_is_not_trusted_for_its_name(tmp_path, step):
    files = {
        "Vagrantfile": 'Vagrant.configure("2") { |c| c.vm.provision "shell", path: "a.sh" }\n',
        "a.sh": f"echo 'name: e1' > /etc/e.yml\n{step}\n{command(1)} --config-file /etc/e.yml\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert "may change any setting" in prepared.problems[0].message


def test_a_conditional_count_is_unknown(tmp_path):
    service = "{image: consul, command: agent -server -bootstrap-expect=3 -retry-join=c}"
    files = {
        "compose.yaml": f"services:\n  c: {service}\n",
        "up.sh": "docker-compose up -d\nif [ $(nproc) = 1 ]; then docker-compose scale c=2\n"
        "else docker-compose scale c=3; fi\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.problems


PLAYBOOK = {
    "site.yml": "- hosts: all\n  tasks:\n  - copy: src=a.hcl dest=/etc/consul.d/a.hcl\n",
    "a.hcl": 'server = true\nbootstrap_expect = 3\nretry_join = ["a"]',
}


@pytest.mark.parametrize("name", ["hosts", "examples/hosts"])
def test_an_example_of_an_inventory_is_a_guess(tmp_path, name):
    (prepared,) = audited(write(tmp_path, PLAYBOOK | {name: "[g]\na\nb\nc\n"}))
    assert prepared.checks and bool(prepared.target.cluster.guesses) == (name != "hosts")


@pytest.mark.parametrize("option", ["", "--file=/etc/a.hcl"])
def test_a_roles_own_program_may_change_a_file_that_it_names(tmp_path, option):
    unit = "[Service]\\nExecStart=/bin/consul agent -config-file /etc/a.hcl"
    files = PLAYBOOK | {
        "hosts": "[g]\na\nb\nc\n",
        "site.yml": "- hosts: all\n  tasks:\n  - copy: src=a.hcl dest=/etc/a.hcl\n"
        f'  - copy: {{content: "{unit}", dest: /etc/systemd/system/consul.service}}\n'
        "- hosts: all\n  roles: [tune]\n",
        "roles/tune/tasks/main.yml": f"- command: /usr/local/bin/tune {option}\n",
    }
    found = inventory(write(tmp_path, files))
    doubts = [row.problems or row.target.cluster.guesses for row in prepare_all(found)]
    assert bool(any(doubts) or found.found.problems) == bool(option)
