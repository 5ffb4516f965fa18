"""Ansible roles: rendered through a lookup, run by Vagrant, or without an inventory."""

import pytest

from splitbrain.configuration.settings import Guess
from tests.support.systems import audited, inventory, write

TEMPLATE = '{"server": true, "bootstrap_expect": {{ size }}, "retry_join": ["n1"]}'
BUILT = (
    "{% set c = {'server': true} %}{% set _ = c.update({'bootstrap_expect': size}) %}"
    "{% set _ = c.update({'retry_join': ['n1']}) %}{{ c | to_json }}"
)
ROLE = {
    "site.yml": "- hosts: all\n  roles:\n  - consul",
    "roles/consul/tasks/main.yml": "- template: src=c.json.j2 dest=/etc/consul.d/c.json",
    "roles/consul/defaults/main.yml": "size: 3  # servers",
    "roles/consul/templates/c.json.j2": TEMPLATE,
}
VAGRANT = """Vagrant.configure("2") do |c|
  (1..5).each do |i|
    c.vm.define "n#{i}" do |m|
      m.vm.network :private_network, ip: "10.0.0.#{i}"
      m.vm.provision :ansible do |a|
        a.playbook = "site.yml"
        a.inventory_path = "hosts"
        a.limit = "all"
        a.extra_vars = {size: 1}.merge!({size: 5})
      end if i == 5
    end
  end
end"""


def looked_up(filters, template):
    content = f"{{{{ lookup('template', 'c.json.j2') | {filters} }}}}"
    return ROLE | {
        "hosts": "[g]\nn[1:3]",
        "roles/consul/tasks/main.yml": f'- copy: {{dest: /etc/consul.d/c.json, content: "{content}"}}',
        "roles/consul/templates/c.json.j2": template,
    }


@pytest.mark.parametrize(
    ("files", "size"),
    [
        (ROLE, 3),
        (looked_up("to_nice_json", TEMPLATE.replace("]}", ",],}")), 3),
        (looked_up("from_yaml | to_nice_json", TEMPLATE), 3),
        (looked_up("to_json", BUILT), 3),
        (ROLE | {"Vagrantfile": VAGRANT, "hosts": "[role=server]\n10.0.0.[1:5]"}, 5),
    ],
)
def test_the_size_is_read(tmp_path, files, size):
    (cluster,) = audited(write(tmp_path, files))
    assert (
        cluster.checks[0].values.items() >= {"nodes": size, "bootstrap_expect": f"{size}"}.items()
    )


@pytest.mark.parametrize(
    "files",
    [
        ROLE | {"group_vars/prod.yml": "size: 1"},
        ROLE | {"roles/consul/templates/c.json.j2": "{% set size = 2 %}\n" + TEMPLATE},
        ROLE | {"run.sh": "ansible-playbook site.yml -e size=1"},
        ROLE | {"roles/consul/defaults/main.yml": "size: '{{ groups.all | length }}'"},
        looked_up("to_nice_json", TEMPLATE.replace("{{ size }}", "{{ ansible_processor_count }}")),
    ],
)
def test_the_size_is_unknown(tmp_path, files):
    assert not any(cluster.checks for cluster in audited(write(tmp_path, files)))


def test_a_roles_constant_is_a_guess_without_an_inventory(tmp_path):
    (cluster,) = audited(write(tmp_path, ROLE))
    assert any(isinstance(n, Guess) for n in cluster.target.cluster.servers[0].workload.notes)


@pytest.mark.parametrize("options", ["", "-e @other.yml", "-i ${self.public_ip},"])
def test_a_playbook_that_terraform_runs_is_checked_on_its_own(tmp_path, options):
    steps = (
        'provisioner "remote-exec" {\ninline = ["true"]\n}\nprovisioner "local-exec" {\n'
        f'command = "sleep 9; ansible-playbook {options} site.yml"\n}}'
    )
    write(tmp_path, ROLE | {"main.tf": f'resource "aws_instance" "a" {{\n{steps}\n}}'})
    assert bool(inventory(tmp_path).found.problems) == bool(options)


def test_a_playbook_that_vagrant_does_not_run_is_checked_on_its_own(tmp_path):
    vagrant = VAGRANT.replace("if i == 5", 'if ENV["PROVISION"]')
    (cluster,) = audited(write(tmp_path, ROLE | {"Vagrantfile": vagrant, "hosts": "[g]\nn[1:3]"}))
    assert cluster.checks[0].values["bootstrap_expect"] == "3"
