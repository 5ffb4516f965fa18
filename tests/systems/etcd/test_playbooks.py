"""Members that a playbook installs with a unit and an environment file."""

import json

import pytest

from tests.support.systems import audited, inventory, write
from tests.systems.etcd.deployments import LIST, play, unusual


def test_an_inventory_in_json(tmp_path):
    hosts = json.dumps({"etcd": {"hosts": {f"e{n}": {} for n in "123"}}})
    (prepared,) = audited(write(tmp_path, play(inventory={"inventory.json": hosts})))
    assert unusual(prepared) == {}


def test_facts_with_a_computed_name_differ_between_hosts(tmp_path):
    fact = "hostvars[inventory_hostname]['ansible_' + ansible_default_ipv4.interface].ipv4.address"
    tasks = f'  - set_fact: {{address: "{{{{ {fact} }}}}"}}\n'
    (prepared,) = audited(write(tmp_path, play(tasks=tasks)))
    assert unusual(prepared) == {}


@pytest.mark.parametrize(
    ("line", "decides"),
    [
        ("ETCD_CERT_FILE=/a", False),
        ("ETCD_FORCE_NEW_CLUSTER=false", True),
        ("ETCD_INITIAL_CLUSTER=a=http://a:2380", True),
        ("ETCD_CERT_FILE=\\", True),
        ("#{% endif %}ETCD_FORCE_NEW_CLUSTER=true{% if true %}\n", True),
        ("ETCD_CERT_FILE=/a{% else %}ETCD_FORCE_NEW_CLUSTER=true", True),
    ],
)
def test_a_conditional_line_of_an_environment_file(tmp_path, line, decides):
    files = play(f"{LIST}{{% if ansible_kernel %}}\n{line}\n{{% endif %}}\n")
    rows = audited(write(tmp_path, files))
    assert all(row.problems for row in rows) if decides else [*map(unusual, rows)] == [{}]


def test_hosts_with_a_misspelt_list_have_one_row(tmp_path):
    (prepared,) = audited(write(tmp_path, play(LIST.replace("INITIAL", "INITAL"))))
    assert prepared.target.cluster.size == 3
    assert prepared.problems[0].rule == "input/misspelt-setting"


@pytest.mark.parametrize(("program", "known"), [("get-pip.py", True), ("get-all.py", False)])
def test_the_installer_of_pip_changes_no_settings(tmp_path, program, known):
    files = play()
    files["site.yml"] += f"  - command: python3 /tmp/{program}\n"
    (prepared,) = audited(write(tmp_path, files))
    assert bool(prepared.target.cluster.guesses) != known


def test_a_continued_command_that_yaml_folds(tmp_path):
    files = play()
    files["site.yml"] += "  - shell: cd /tmp && \\\n      for a in b; do date; done\n"
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {}


def test_templates_behind_a_link_get_no_second_row(tmp_path):
    files = play()
    files["plays/site.yml"] = files.pop("site.yml")
    write(tmp_path, files)
    (tmp_path / "plays/templates").symlink_to("../templates")
    (prepared,) = audited(tmp_path)
    assert unusual(prepared) == {}


def test_the_release_of_a_download_whose_url_is_unknown(tmp_path):
    files = play(tasks="  - include_role: {name: etcd}\n")
    files["roles/etcd/tasks/main.yml"] = '- get_url: {url: "{{ ansible_kernel }}", dest: /tmp/}\n'
    files["roles/etcd/defaults/main.yml"] = "etcd_version: 3.5.1\n"
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {"atomic_apply": False}


def test_a_sample_inventory_is_a_guess_and_yields_to_a_real_one(tmp_path):
    files = play(inventory={"etcd.ini.sample": "[etcd]\n10.0.1.[1:5]\n"})
    (prepared,) = audited(write(tmp_path, files))
    assert "the real inventory is like" in prepared.target.cluster.doubt
    (prepared,) = audited(write(tmp_path, play()))
    assert unusual(prepared) == {}
    assert not prepared.target.cluster.guesses


@pytest.mark.parametrize(("script", "checked"), [("db.sh", True), ("tune-etcd.sh", False)])
def test_an_unread_command_of_another_role_is_guessed_to_be_harmless(tmp_path, script, checked):
    files = play() | {"roles/db/tasks/main.yml": f"- shell: /opt/{script}\n"}
    files["site.yml"] += "  - include_role: {name: db}\n"
    doubts = [row.target.cluster.doubt for row in audited(write(tmp_path, files)) if row.checks]
    assert ["changes no settings file" in doubt for doubt in doubts] == [True] * checked


@pytest.mark.parametrize("name", ["ansible_hostname", "inventory_hostname"])
def test_a_list_that_lacks_the_names_of_the_inventory(tmp_path, name):
    variables = LIST.replace("inventory_hostname", name).replace("{{ h }}=", "e{{ loop.index }}=")
    (prepared,) = audited(write(tmp_path, play(variables, inventory={"hosts": "[etcd]\nh[1:3]\n"})))
    if name == "inventory_hostname":
        assert "cannot bootstrap" in prepared.problems[0].message
    else:
        assert unusual(prepared) == {}
        assert "the names in initial-cluster" in prepared.target.cluster.doubt


def test_a_list_that_is_built_in_a_namespace(tmp_path):
    variables = (
        "{% set ns = namespace(items=[]) %}{% for h in groups.etcd %}"
        "{% set _ = ns.items.append(h ~ '=http://' ~ h ~ ':2380') %}{% endfor %}"
        "ETCD_NAME={{ inventory_hostname }}\nETCD_INITIAL_CLUSTER={{ ns.items | join(',') }}\n"
    )
    (prepared,) = audited(write(tmp_path, play(variables)))
    assert unusual(prepared) == {}


def test_an_inventory_of_kubespray_is_reported_without_its_roles(tmp_path):
    hosts = {"hosts": "[etcd]\n10.0.0.[1:3]\n[k8s_cluster:children]\netcd\n"}
    (prepared,) = audited(write(tmp_path, hosts))
    assert "Kubespray runs etcd" in prepared.problems[0].message
    (prepared,) = audited(write(tmp_path, play(inventory=hosts)))
    assert unusual(prepared) == {}


def test_an_inventory_of_kubespray_is_reported_beside_another_project(tmp_path):
    files = {f"db/{name}": text for name, text in play().items()}
    files["k/inventory/hosts"] = "[kube_control_plane]\nm1\n[etcd:children]\nkube_control_plane\n"
    assert sorted(bool(row.problems) for row in audited(write(tmp_path, files))) == [False, True]


@pytest.mark.parametrize(
    "line", ['cfg.InitialCluster = strings.Join(a, ",")', 'b.WriteString(" -initial-cluster ")']
)
def test_a_go_program_that_lists_members_is_reported(tmp_path, line):
    assert inventory(write(tmp_path, {"main.go": f"package main\n{line}\n"})).found.problems


def test_the_settings_of_an_inventory_script_are_no_inventory(tmp_path):
    hosts = {"hosts/ec2.ini": "[ec2]\nregions = all\n", "hosts/static": "[etcd]\n10.0.0.[1:3]\n"}
    write(tmp_path, play(inventory=hosts | {"ansible.cfg": "[defaults]\ninventory = hosts\n"}))
    assert not inventory(tmp_path).found.problems
