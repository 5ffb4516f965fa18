"""Inventories that Terraform writes, sample files of variables, and merged variables."""

import pytest

from tests.support.systems import audited, write
from tests.systems.etcd.deployments import LIST, play, unusual

INI = '"[etcd]\\n%{ for ip in aws_instance.e[*].private_ip }${ip}\\n%{ endfor }"'
HOSTS = '{for n, e in aws_instance.e : "e${n}" => {ansible_host = e.public_ip}}'
YAML = "yamlencode({etcd = {hosts = " + HOSTS + "}})"


def terraform(content=INI, count="3", name="hosts"):
    return {
        "main.tf": f'variable "n" {{}}\nresource "aws_instance" "e" {{\ncount = {count}\n}}\n'
        f'resource "local_file" "i" {{\nfilename = "{name}"\ncontent = {content}\n}}\n'
    }


@pytest.mark.parametrize("content", [INI, YAML])
def test_terraform_writes_the_inventory(tmp_path, content):
    (prepared,) = audited(write(tmp_path, play(inventory=terraform(content))))
    assert unusual(prepared) == {}
    assert "gets only the inventory" in prepared.target.cluster.doubt


def test_an_inventory_may_be_written_elsewhere(tmp_path):
    files = {f"ansible/{name}": text for name, text in play().items() if name != "hosts"}
    (prepared,) = audited(write(tmp_path, files | terraform()))
    assert unusual(prepared) == {}
    assert prepared.target.cluster.guesses


@pytest.mark.parametrize(
    "files",
    [
        terraform(count="var.n"),
        terraform('"[etcd]\\na\\nb\\nc\\n${var.n}\\n"'),
        terraform('"[etcd]\\na\\nb\\nc\\n${aws_instance.e[0].tags}\\n"'),
    ],
)
def test_an_inventory_with_unknown_hosts_is_not_used(tmp_path, files):
    assert not any(row.checks for row in audited(write(tmp_path, play(inventory=files))))


@pytest.mark.parametrize("name", ["vars.yml.example", "vars.sample.yml"])
def test_a_sample_stands_for_an_absent_file_of_variables(tmp_path, name):
    files = play(LIST + "ETCD_UNSAFE_NO_FSYNC={{ fast }}\n") | {name: "fast: 'true'\ng: etcd\n"}
    header = 'hosts: "{{ g }}"\n  vars_files: [vars.yml]'
    files["site.yml"] = files["site.yml"].replace("hosts: etcd", header)
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {"unsafe_no_fsync": "true"}
    assert prepared.target.cluster.guesses


@pytest.mark.ci
@pytest.mark.parametrize("override", ["group_vars", "set_fact"])
@pytest.mark.parametrize("behaviour", ["merge", '"merge"', "replace"])
def test_hash_behaviour(tmp_path, behaviour, override):
    tasks = "  - set_fact: {o: {x: {b: 1}}}\n" * (override == "set_fact")
    files = play(LIST + "ETCD_FORCE_NEW_CLUSTER={{ o.x.force | default('false') }}\n", tasks)
    files["ansible.cfg"] = f"[defaults]\nhash_behaviour = {behaviour}\n"
    files["group_vars/all.yml"] = "o: {x: {force: 'true'}}\n"
    files["group_vars/etcd.yml"] = "a: 1\n" if tasks else "o: {x: {b: 1}}\n"
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == ({"force_new_cluster": "true"} if "merge" in behaviour else {})


@pytest.mark.ci
@pytest.mark.parametrize("group", ["etcd", "web"])
def test_an_inventory_in_another_folder_is_a_guess(tmp_path, group):
    files = {f"src/play/{name}": text for name, text in play().items() if name != "hosts"}
    (prepared,) = audited(write(tmp_path, files | {"sites/a/hosts": f"[{group}]\nn[1:3]\n"}))
    assert prepared.target.cluster.guesses if group == "etcd" else prepared.problems


@pytest.mark.parametrize(
    ("task", "guessed"),
    [
        ("command: /opt/tune.sh", True),
        ("shell: echo a > $TARGET", True),
        ("command: /opt/tune.sh etcd", False),
        ("script: tune.sh", False),
    ],
)
def test_an_unread_task_that_names_no_system_is_a_guess(tmp_path, task, guessed):
    files = play() | {"tune.sh": "#!/bin/sh\n/opt/patch.sh etcd\n"}
    files["site.yml"] += f"  - {task}\n"
    rows = audited(write(tmp_path, files))
    assert all(row.target.cluster.guesses if row.checks else row.problems for row in rows)
    assert any(row.checks for row in rows) == guessed


@pytest.mark.parametrize(
    "names",
    [
        "groups.etcd | reverse",
        "groups.etcd | map('extract', hostvars) | sort(attribute='inventory_hostname')"
        " | map(attribute='inventory_hostname', default='')",
        "groups.etcd | join(' ') | trim(',') | regex_findall('[0-9.]+')",
    ],
)
def test_filters_that_list_the_members(tmp_path, names):
    (prepared,) = audited(write(tmp_path, play(LIST.replace("groups.etcd", names))))
    assert unusual(prepared) == {}


def test_lookups_of_different_names_are_different_addresses(tmp_path):
    listed = ",".join(f"10.0.0.{n}=http://{{{{ lookup('dig', 'e{n}') }}}}:2380" for n in "123")
    text = f"ETCD_NAME={{{{ inventory_hostname }}}}\nETCD_INITIAL_CLUSTER={listed}\n"
    (prepared,) = audited(write(tmp_path, play(text)))
    assert unusual(prepared) == {}


@pytest.mark.parametrize(
    ("first", "known"),
    [("set_fact: {o: {force: 'true'}}", True), ("{include_vars: o.yml, when: a.rc}", False)],
)
def test_a_fact_replaces_an_earlier_fact_and_keeps_unknown_keys(tmp_path, first, known):
    tasks = f"  - {first}\n  - set_fact: {{o: {{b: 1}}}}\n"
    files = play(LIST + "ETCD_FORCE_NEW_CLUSTER={{ o.force | default('false') }}\n", tasks)
    files |= {"ansible.cfg": "[defaults]\nhash_behaviour = merge\n", "o.yml": "o: {force: 'true'}"}
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {} if known else prepared.problems


@pytest.mark.ci
def test_the_template_of_an_inventory_is_skipped(tmp_path):
    files = play() | {"hosts.j2.ini": "[etcd]\na ansible_host={{ ip }}\n{% if ha %}\n"}
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {}
