"""Which files and commands form one datacenter."""

import pytest

from tests.support.systems import audited, inventory, write

SERVER = "consul agent -server -data-dir /d"
RUN = "docker run --name consul --net host consul agent -server"
FILE = {"roles/a/server.hcl": "server = true\nbootstrap_expect = 3"}
UNIT = "[Service]\nExecStart=/bin/consul agent -config-dir /etc/consul.d"


def only(path, files):
    write(path, files)
    (cluster,) = audited(path)
    assert not inventory(path).found.problems
    return cluster


@pytest.mark.parametrize("command", [SERVER, RUN])
def test_a_bootstrap_server_in_its_own_script_is_no_single_node(tmp_path, command):
    files = {"first/up.sh": f"{command} -bootstrap", "rest/x/up.sh": f"{command} -join $FIRST"}
    assert "how many servers" in only(tmp_path, files).problems[0].message


def test_a_shared_joining_script_does_not_give_the_size(tmp_path):
    files = {"a.sh": f"{SERVER} -bootstrap", "b.sh": f"{SERVER} -bootstrap-expect 2 -join $1"}
    assert "how many servers" in only(tmp_path, files).problems[0].message


def test_a_unit_that_only_names_a_directory_has_no_row(tmp_path):
    assert only(tmp_path, FILE | {"units/consul.service": UNIT}).checks[0].values["nodes"] == 3


@pytest.mark.parametrize("files", [{}, FILE])
def test_a_unit_with_a_role_or_without_other_files_has_a_row(tmp_path, files):
    write(tmp_path, files | {"units/consul.service": UNIT + " -server" * bool(files)})
    assert any("not here" in p.message for cluster in audited(tmp_path) for p in cluster.problems)


def test_a_join_command_connects_the_servers(tmp_path):
    script = "".join(
        f"docker run --name c{n} consul agent -server -bootstrap-expect 3\n" for n in "123"
    )
    cluster = only(tmp_path, {"up.sh": script + "docker exec c1 consul join c2 c3"})
    assert not cluster.checks[0].spec.unspecified


def test_unresolved_datacenters_of_different_names_are_apart(tmp_path):
    script = "".join(
        f"{SERVER} -bootstrap-expect 2 -node n{n} -datacenter ${dc} -join n1 &\n"
        for dc in "AB"
        for n in "12"
    )
    write(tmp_path, {"up.sh": script})
    assert [cluster.checks[0].values["nodes"] for cluster in audited(tmp_path)] == [2, 2]


def test_an_installer_that_exits_early_has_no_row(tmp_path):
    script = f"command -v consul && exit\ncat > /etc/systemd/system/consul.service <<E\n{UNIT}\nE\n"
    only(tmp_path, FILE | {"setup/install.sh": script})


def test_two_inventories_stay_apart(tmp_path):
    files = {
        "a.ini": "[g]\n10.0.0.[1:3]",
        "b.ini": "[g]\n10.0.1.[1:3]",
        "p.yml": "- hosts: g\n  tasks:\n  - template: src=c.j2 dest=/etc/consul.d/c.hcl",
        "c.j2": 'server = true\nbind_addr = "{{ inventory_hostname }}"\nretry_join = ["10.0.0.1"]',
    }
    assert [cluster.target.cluster.size for cluster in audited(write(tmp_path, files))] == [3, 3]


def test_a_template_that_only_clients_get_has_no_row(tmp_path):
    files = {
        "a.ini": "[g]\nn[1:3]\n[g:vars]\nis_server=False",
        "p.yml": "- hosts: g\n  tasks:\n  - template: src=c.j2 dest=/etc/consul.d/c.hcl",
        "c.j2": 'data_dir = "/d"\n{% if is_server %}\nserver = true\n{% endif %}',
    }
    assert not audited(write(tmp_path, files))


def test_a_command_may_name_the_file_of_the_local_config(tmp_path):
    command = "consul agent -data-dir /d -config-file /consul/config/local.json"
    variable = """CONSUL_LOCAL_CONFIG='{"server":true,"bootstrap":true}'"""
    script = f"docker run -e {variable} consul {command}"
    assert only(tmp_path, {"up.sh": script}).checks[0].spec.single


def test_hashi_up_installs_one_server_on_each_host(tmp_path):
    script = "".join(
        f"hashi-up consul install --ssh-target-addr $A{n} --server --bind-addr=10.0.0.{n}"
        " --connect --retry-join 10.0.0.1\n"
        for n in "12"
    )
    values = only(tmp_path, {"up.sh": script}).checks[0].values
    assert (values["nodes"], values["bootstrap_expect"]) == (2, "1")


def test_an_image_that_only_extends_a_deployed_one_has_no_row(tmp_path):
    files = {
        "base/Dockerfile": 'FROM debian\nENTRYPOINT ["consul", "agent", "-server", "-data-dir=/d"]\n'
        'CMD ["-bootstrap"]',
        "dns/Dockerfile": "FROM me/base",
        "plain/Dockerfile": "FROM consul",
        "compose.yaml": "services:\n  a: {image: me/base}",
    }
    assert only(tmp_path, files).checks[0].spec.single


def test_a_copy_without_the_flags_of_its_server_has_no_row(tmp_path):
    text = 'server = true\nnode_name = "a"'
    service = "{image: consul, command: agent -bootstrap, volumes: [./a.hcl:/consul/config/a.hcl]}"
    only(tmp_path, {"compose.yaml": f"services:\n  a: {service}", "a.hcl": text, "x/b.hcl": text})


def test_a_script_may_download_a_file_of_its_own_folder(tmp_path):
    url = "https://raw.githubusercontent.com/me/it/main/roles/a/server.hcl"
    script = f"which consul || curl -o /etc/consul.d/consul.hcl {url}"
    assert only(tmp_path, FILE | {"roles/a/up.sh": script}).checks[0].values["nodes"] == 3


def test_servers_on_one_volume_get_a_warning(tmp_path):
    service = (
        "{image: consul, command: agent -server -bootstrap-expect 2, volumes: [./d:/consul/data]}"
    )
    cluster = only(tmp_path, {"compose.yaml": f"services:\n  a: {service}\n  b: {service}"})
    assert "storage/shared-directory" in {d.rule for d in cluster.checks[0].spec.diagnostics}


@pytest.mark.parametrize(("ports", "size"), [("8500:8500", 1), ("8300-8302:8300-8302", 3)])
def test_other_hosts_join_a_lone_service_only_at_published_ports(tmp_path, ports, size):
    service = f"{{image: consul, ports: ['{ports}'], command: agent -server -bootstrap-expect 3}}"
    (cluster,) = audited(write(tmp_path, {"compose.yaml": f"services:\n  a: {service}"}))
    assert cluster.checks[0].values["nodes"] == size


def test_an_image_in_bootstrap_mode_is_a_single_server(tmp_path):
    text = 'FROM consul\nCMD ["agent", "-server", "-bootstrap-expect", "1"]'
    (cluster,) = audited(write(tmp_path, {"Dockerfile": text}))
    assert cluster.checks[0].spec.single


@pytest.mark.parametrize(("deployed", "unused", "rows"), [(3, 3, 1), (3, 2, 2), (1, 1, 2)])
def test_an_unused_copy_of_a_deployed_script_has_no_row(tmp_path, deployed, unused, rows):
    script = f"#!/bin/sh\n{RUN} -retry-join $PEER -bootstrap-expect "
    files = {
        "main.tf": 'resource "aws_instance" "a" {\n  count = 3\n  user_data = file("up.sh")\n}',
        "up.sh": f"{script}{deployed}",
        "other/up.sh": f"{script}{unused}",
    }
    assert len(audited(write(tmp_path, files))) == rows


def test_vagrant_boots_a_machine_with_cloud_init(tmp_path):
    files = {
        "Vagrantfile": 'Vagrant.configure(2) { |c| c.vm.provision :cloud_init, user_data: "a.yml" }',
        "a.yml": f"#cloud-config\nruncmd:\n- {SERVER} -bootstrap-expect 3\n",
    }
    assert only(tmp_path, files).checks[0].values["nodes"] == 1


def test_a_client_is_no_server_because_it_also_has_that_file(tmp_path):
    script = """#!/bin/sh
echo 'server = false' > /etc/consul.d/client.hcl
printf 'server = true\\nbootstrap_expect = 1' > /etc/consul.d/server.hcl
consul agent -config-file /etc/consul.d/client.hcl"""
    resource = 'resource "aws_instance" "a" {\n  count = 3\n  user_data = file("a.sh")\n}'
    write(tmp_path, {"main.tf": resource, "a.sh": script})
    assert not any(cluster.checks for cluster in audited(tmp_path))
    assert "may load only one" in str(inventory(tmp_path).found.problems)


def test_a_client_file_without_a_role_does_not_contradict_the_server_file(tmp_path):
    script = """#!/bin/sh
echo 'client_addr = "0.0.0.0"' > /etc/consul.d/client.hcl
printf 'server = true\\nbootstrap_expect = 3' > /etc/consul.d/server.hcl"""
    resource = 'resource "aws_instance" "a" {\n  count = 3\n  user_data = file("a.sh")\n}'
    assert only(tmp_path, {"main.tf": resource, "a.sh": script}).checks[0].values["nodes"] == 3


def test_the_file_of_envconsul_starts_no_server(tmp_path):
    job = 'job "a" {\n  template {\n    destination = "local/envconsul.hcl"\n  }\n}\n'
    assert not inventory(write(tmp_path, {"a.nomad": job})).found.problems


@pytest.mark.parametrize(
    ("first", "known"),
    [
        ("mount /dev/sdb", True),
        ("mount nas:/consul", False),
        ("mount -t 9p shared", False),
        ("mount /dev/sr0", False),
        ("echo 'ui = true' > /c/b.hcl; mount /dev/sdb", False),
    ],
)
def test_a_new_disk_is_empty(tmp_path, first, known):
    script = f"{first} /c\necho 'bootstrap_expect = 3' > /c/a.hcl\n{SERVER} -config-dir /c"
    resource = 'resource "aws_instance" "a" {\n  count = 3\n  user_data = file("a.sh")\n}'
    (cluster,) = audited(write(tmp_path, {"main.tf": resource, "a.sh": f"#!/bin/sh\n{script}"}))
    assert bool(cluster.problems) != known


def test_a_shared_file_that_joins_two_servers_of_a_founder_is_for_a_third(tmp_path):
    files = {
        "bootstrap/config.json": '{"server": true, "bootstrap": true}',
        "server/config.json": '{"server": true, "start_join": ["b.example", "c.example"]}',
    }
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.checks[0].values["nodes"] == 3 and "so 3 run" in prepared.target.cluster.doubt
