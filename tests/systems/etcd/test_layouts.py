"""Layouts of files and containers that public repositories have."""

import re

import pytest

from splitbrain.configuration.settings import Guess
from tests.support.systems import audited, inventory, with_unread, write
from tests.systems.etcd.deployments import ENVIRONMENT, IMAGE, command, compose, pod, unusual


@pytest.mark.parametrize(
    ("volume", "directory", "shared"),
    [
        ("/srv/d:/d", "/d", True),
        ("v:/d", "/d", True),
        ("/srv/d:/d", "/d/N", False),
        ("/srv/N:/d", "/d", False),
        ("/d", "/d", False),
    ],
)
def test_containers_with_one_data_directory(tmp_path, volume, directory, shared):
    line = f"docker run --net n --name eN -v {volume} {IMAGE} %s --data-dir {directory}\n"
    script = "".join(line.replace("N", n) % command(n) for n in "123")
    (prepared,) = audited(write(tmp_path, {"up.sh": script}))
    findings = prepared.checks[0].spec.diagnostics
    assert any("same data directory" in finding.message for finding in findings) == shared


def vagrant(script):
    text = 'Vagrant.configure("2") { |c| c.vm.provision "shell", path: "a.sh" }\n'
    unit = (
        f"cat > /etc/systemd/system/etcd.service <<E\n[Service]\nExecStart=/bin/{command(1)}\nE\n"
    )
    return {"Vagrantfile": text, "a.sh": f"#!/bin/bash\n{unit}{script}\n"}


@pytest.mark.parametrize(
    ("line", "harmless"),
    [
        ("source <(kubectl completion bash)", True),
        ("gem install etcd", True),
        ("source <(kubectl get cm a)", False),
        ("wget https://a.example/kubernetes-server-linux-amd64.tar.gz -P /etc/systemd", True),
        ("wget https://a.example/etcd.service -P /etc/systemd/system", False),
    ],
)
def test_steps_that_install_kubernetes(tmp_path, line, harmless):
    rows = audited(write(tmp_path, vagrant(line)))
    assert any(row.checks and not row.target.cluster.guesses for row in rows) == harmless


@pytest.mark.parametrize("machine", [True, False])
@pytest.mark.parametrize(
    ("line", "guessed"),
    [
        ('eval "$(rbenv init -)"', True),
        ("curl https://a.example/tune.sh | bash", True),
        ("curl https://a.example/etcd.sh | bash", False),
        ("./tune.py; ./tune.py etcd", False),
    ],
)
def test_unread_code_that_names_no_system_is_a_guess(tmp_path, line, guessed, machine):
    files = vagrant(line)
    rows = audited(write(tmp_path, files if machine else {"a.sh": files["a.sh"]}))
    assert [bool(row.target.cluster.guesses) for row in rows if row.checks] == [True] * guessed


def test_a_new_machine_has_no_defaults_for_a_server_without_a_package(tmp_path):
    files = vagrant("echo ETCD_UNSAFE_NO_FSYNC=true >> /etc/default/etcd")
    files["a.sh"] = files["a.sh"].replace("ExecS", "EnvironmentFile=/etc/default/etcd\nExecS")
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {"unsafe_no_fsync": "true"}


def test_roles_that_are_uploaded_to_a_machine_do_not_run_there(tmp_path):
    step = 'provisioner "file" {\nsource = "roles"\ndestination = "/root/roles"\n}'
    files = {
        "main.tf": f'resource "aws_instance" "a" {{\n{step}\n}}\n',
        "roles/etcd/files/etcd.service": f"[Service]\nExecStart=/bin/{command(1)}\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert not prepared.target.cluster.servers[0].workload.machine


def test_a_unit_without_settings_on_other_machines(tmp_path):
    script = (
        "printf '[Service]\\nEnvironmentFile=-/etc/e\\nExecStart=/bin/etcd\\n'"
        " > /etc/systemd/system/etcd.service\n"
        "if [ $1 = 1 ]; then echo ETCD_NAME=a > /etc/e; fi\n"
    )
    text = """
def machine(c, n)
  c.vm.define("n#{n}") { |m| yield m, n if block_given? }
end
Vagrant.configure("2") do |c|
  [1, 2, 3].first(2).each { |k|
    machine(c, k) { |m, n| m.vm.provision "shell", path: "a.sh", args: [n] } }
end
"""
    (prepared,) = audited(write(tmp_path, {"Vagrantfile": text, "a.sh": script}))
    assert prepared.target.cluster.guesses[0] == "etcd is not started on n2"


def test_playbooks_in_their_own_folder_are_listed_with_their_role(tmp_path):
    files = {
        "ansible.cfg": "[defaults]\ninventory = aws.yml\n",
        "aws.yml": "plugin: aws_ec2\n",
        "playbooks/site.yml": "- hosts: etcd\n  roles:\n  - etcd\n",
        "roles/etcd/templates/etcd.service.j2": "[Service]\n"
        "ExecStart=/bin/etcd --initial-cluster {{ l }}\n",
    }
    rows, unread = with_unread(write(tmp_path, files))
    assert len(rows) <= 1 and unread and not any(row.checks for row in rows)


def test_a_script_that_packs_another_has_no_row(tmp_path):
    files = {"a.sh": f"{command(1)}\n", "pack.sh": "mkdir p\ncp *.sh p/\ntar cf p.tar p/\n"}
    assert not inventory(write(tmp_path, files)).found.problems


def test_a_unit_that_is_uploaded_to_the_home_folder_may_still_be_edited(tmp_path):
    step = 'provisioner "file" {\nsource = "etcd.service"\ndestination = "~/etcd.service"\n}'
    files = {
        "main.tf": f'resource "aws_instance" "a" {{\n{step}\n}}\n',
        "etcd.service": f"[Service]\nExecStart=/bin/{command(1).replace('name e1', 'name ${N}')}\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {}


def test_a_second_file_for_a_running_member_is_no_second_member(tmp_path):
    files = vagrant(
        "printf 'ETCD_NAME=e1\\nETCD_INITIAL_CLUSTER=e1=http://e1:2380\\n' > /opt/etcd.conf"
    )
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {}
    assert prepared.target.cluster.guesses


def test_one_variable_for_the_peer_urls_of_all_services(tmp_path):
    text = re.sub(r"urls=http://e\d", "urls=http://${ADDRESS}", compose()["compose.yaml"])
    (prepared,) = audited(write(tmp_path, {"compose.yaml": text}))
    assert any(isinstance(note, Guess) for note in prepared.checks[0].spec.assumptions)


@pytest.mark.parametrize(("flag", "read"), [("--enable-v2=true", True), ("--pre-vote=true", False)])
def test_a_flag_after_the_end_of_a_command(tmp_path, flag, read):
    files = {"etcd.service": f"[Service]\nExecStart=/bin/{command(1)}\n  {flag}\n"}
    assert any(row.checks for row in audited(write(tmp_path, files))) == read


@pytest.mark.parametrize("package", ["jq", "etcd"])
def test_appending_to_a_file_in_a_new_folder(tmp_path, package):
    files = vagrant(f"yum install {package}\nmkdir -p /etc/etcd\necho A=1 >> /etc/etcd/etcd.conf")
    files["a.sh"] = files["a.sh"].replace("ExecS", "EnvironmentFile=/etc/etcd/etcd.conf\nExecS")
    assert any(row.checks for row in audited(write(tmp_path, files))) == (package == "jq")


def test_a_readme_without_an_extension_is_prose(tmp_path):
    text = "cat > a <<E\nE\nsystemctl start etcd\netcd --name a (or b\n"
    assert not inventory(write(tmp_path, {"README": text})).found


def test_the_guess_about_unread_code_reaches_a_written_compose_file(tmp_path):
    script = f"cat > /srv/compose.yaml <<E\n{compose()['compose.yaml']}\nE\n./tune.py\n"
    (prepared,) = audited(write(tmp_path, {"a.sh": script}))
    assert prepared.target.cluster.guesses


@pytest.mark.parametrize("option", ["-H unix:///a.sock", "--host=tcp://a:1 --tlsverify"])
def test_a_container_on_another_daemon(tmp_path, option):
    (prepared,) = audited(write(tmp_path, {"a.sh": f"docker {option} run {IMAGE} {command(1)}\n"}))
    assert unusual(prepared) == {}


def test_a_file_for_each_of_an_unknown_number_of_hosts_is_a_guess(tmp_path):
    script = f"echo > a\nfor ip in $IPS; do\ncat > etcd-$ip.conf <<E\n{ENVIRONMENT}E\ndone\n"
    (prepared,) = audited(write(tmp_path, {"a.sh": script}))
    assert unusual(prepared) == {}
    assert prepared.target.cluster.guesses


@pytest.mark.parametrize(("indices", "read"), [("012", True), ("000", False)])
def test_members_from_arrays_that_are_filled_at_run_time(tmp_path, indices, read):
    listed = ",".join(f"${{N[{n}]}}=http://${{A[{n}]}}:2380" for n in indices)
    script = f"read -a N\nread -a A\necho ETCD_INITIAL_CLUSTER={listed} > etcd.conf\n"
    (prepared,) = audited(write(tmp_path, {"a.sh": script}))
    assert unusual(prepared) == {} if read else prepared.problems


def test_a_file_of_a_role_that_a_machine_edits_is_its_own(tmp_path):
    unit = "roles/etcd/files/etcd.service"
    files = vagrant("") | {unit: f"[Service]\nExecStart=/bin/{command(1)} --debug\n"}
    files["a.sh"] = f"sed s/debug/force-new-cluster/ /vagrant/{unit} > /opt/{unit}\n"
    assert "force_new_cluster" in str([*map(unusual, audited(write(tmp_path, files)))])


def test_a_joining_member_with_the_peer_url_of_another(tmp_path):
    line = command(1).replace("name e1", "name e3")
    (prepared,) = audited(write(tmp_path, {"a.sh": f"{line} --initial-cluster-state existing\n"}))
    assert "advertises the peer URL of e1" in prepared.problems[0].message


@pytest.mark.parametrize(("line", "member"), [("name: a", True), ("proxy: on", False)])
def test_a_cloud_config_whose_member_has_only_a_discovery_domain(tmp_path, line, member):
    text = f"coreos:\n  etcd2:\n    {line}\n    discovery-srv: a.example\n"
    assert bool(inventory(write(tmp_path, {"machine.yml": text})).found) == member


def test_an_unread_file_with_two_systems_is_reported_for_both(tmp_path):
    text = f'a: "consul agent -server -bootstrap-expect 3"\nb: "{command(1)}"\n'
    problems = inventory(write(tmp_path, {"machine.yml": text})).found.problems
    assert any("etcd member" in problem.message for problem in problems)


@pytest.mark.parametrize(
    ("suffix", "read"), [("_master_#", True), (".10.0.0.#", True), ("_2024010#", False)]
)
def test_units_with_their_host_after_the_extension(tmp_path, suffix, read):
    files = {
        f"etcd.service{suffix.replace('#', n)}": f"[Service]\nExecStart=/bin/{command(n)}\n"
        for n in "123"
    }
    sizes = [len(prepared.target.cluster.servers) for prepared in audited(write(tmp_path, files))]
    assert sizes == [3] * read


@pytest.mark.parametrize(
    ("name", "more", "read"),
    [
        ("etcd/values.yaml", "", True),
        ("etcd-values.yaml", "", True),
        ("etcd/values.yaml", "image: {repository: mine/etcd}", False),
        ("etcd/keeper-values.yaml", "", False),
    ],
)
def test_values_that_are_only_named_after_etcd_are_a_guess(tmp_path, name, more, read):
    found = audited(write(tmp_path, {name: f"replicaCount: 3\n{more}\n"}))
    assert [prepared.target.cluster.guesses for prepared in found] == [
        ("these are values of Bitnami's chart",)
    ] * read


def test_a_template_beside_the_files_of_all_members_is_no_further_member(tmp_path):
    files = {f"e{n}.env": ENVIRONMENT.replace('"e1"', f'"e{n}"') for n in "123"}
    files["etcd.env.j2"] = ENVIRONMENT.replace('"e1"', '"{{ name }}"')
    found = audited(write(tmp_path, files))
    assert found and all(unusual(prepared) == {} for prepared in found)


def test_a_doubled_backslash_in_a_unit_is_named(tmp_path):
    files = {"etcd.service": "[Service]\nExecStart=/bin/etcd \\\\\n  --name e1\n"}
    (problem,) = inventory(write(tmp_path, files)).found.problems
    assert "doubled backslash" in problem.message and problem.location.line == 2


@pytest.mark.parametrize(
    ("options", "sizes"), [("-f a.yaml", [1]), ("--set replicaCount=3", []), ("-f b.yaml", [])]
)
def test_a_readme_names_the_chart_of_a_values_file(tmp_path, options, sizes):
    files = {"README.md": f"helm install x bitnami/etcd {options}\n", "a.yaml": "logLevel: info\n"}
    found = inventory(write(tmp_path, files)).found
    assert [len(found.nodes)] * bool(found.nodes) == sizes and not found.problems


@pytest.mark.parametrize(
    ("configuration", "checked"),
    [
        ("namespace: [{kind: CustomResourceDefinition, path: a}]\nvarReference: [{path: b}]", True),
        ("nameReference: [{kind: Service, fieldSpecs: [{kind: Certificate, path: a}]}]", True),
        ("nameReference: [{kind: Service, fieldSpecs: [{kind: Pod, path: a}]}]", False),
        ("namePrefix: [{path: spec/containers/command}]", False),
    ],
)
def test_transformer_configurations_of_an_operator(tmp_path, configuration, checked):
    files = {
        "kustomization.yaml": "resources: [pod.yaml]\nconfigurations: [c.yaml]\n",
        "pod.yaml": pod("1", "123"),
        "c.yaml": configuration,
    }
    (prepared,) = audited(write(tmp_path, files))
    assert bool(prepared.checks) == checked


@pytest.mark.parametrize(("value", "checked"), [("$IP:8001", True), ("$MORE", False)])
def test_an_unresolved_address_after_an_unknown_flag(tmp_path, value, checked):
    (prepared,) = audited(write(tmp_path, {"up.sh": f"docker run {IMAGE} etcd -addr {value}"}))
    assert bool(prepared.checks) == checked


def test_a_unit_that_is_saved_with_the_command_that_writes_it(tmp_path):
    text = f"cat > etcd.service <<EOF\n[Service]\nExecStart=/bin/{command(1)}\nEOF\n"
    (prepared,) = audited(write(tmp_path, {"etcd.service": text}))
    assert unusual(prepared) == {}
