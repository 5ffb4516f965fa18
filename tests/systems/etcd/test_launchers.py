"""Members that are started by process lists, by ssh, or by units with separate variables."""

import json

import pytest

from tests.support.systems import audited, inventory, write
from tests.systems.etcd.deployments import (
    ENVIRONMENT,
    IMAGE,
    command,
    compose,
    listing,
    pod,
    resource,
    unusual,
)

UNIT = "[Service]\nEnvironmentFile=-/etc/etcd/etcd.conf\nExecStart=/usr/bin/etcd\n"


def each(pattern):
    """A text for three members, of which the second is forced."""
    commands = {n: command(n) + " --force-new-cluster" * (n == 2) for n in (1, 2, 3)}
    return "".join(pattern.format(n=n, command=text) for n, text in commands.items())


STARTED = {
    "Procfile": each("e{n}: bin/{command}\n"),
    "Makefile": each("e{n}:\n\t{command}\n"),
    "supervisord.conf": each("[program:e{n}]\n;a\ncommand=/bin/{command}\nuser=a\n").replace(
        " --", "\n  --"
    ),
    "start.bat": "@echo off\r\nset PORT=2380\r\n"
    + each('rem it\'s {n}\r\nstart "e{n}" .\\{command}\r\n')
    .replace("etcd ", "etcd.exe ^\r\n ")
    .replace("2380", "%PORT%"),
    "commands": each("{command} &\n"),
    "install.yaml": "TOKEN=a\n" + each("{command} &\n"),
    "variable.sh": each("{command} &\n").replace("etcd ", "$ETCD_BIN "),
    "ssh.sh": each('ssh -i key root@e{n} "nohup {command} &"\n'),
    "input.sh": each(f"ssh e{{n}} <<END\ndocker run --name etcd {IMAGE} {{command}}\nEND\n"),
}


@pytest.mark.parametrize("name", STARTED)
def test_listed_commands(tmp_path, name):
    (prepared,) = audited(write(tmp_path, {name: STARTED[name]}))
    assert unusual(prepared) == {"force_new_cluster": "2"}
    assert not inventory(tmp_path).found.problems


def test_a_batch_file_with_control_flow_gets_no_verdict(tmp_path):
    found = inventory(write(tmp_path, {"a.bat": f"goto end\r\n{command(1)}\r\n:end\r\n"})).found
    assert found.problems and not found.nodes


def test_a_unit_without_its_variables_is_not_a_single_node(tmp_path):
    (prepared,) = audited(write(tmp_path, {"etcd.service": UNIT}))
    assert "EnvironmentFile is not among" in prepared.problems[0].message


def test_environment_files_stand_for_the_unit_beside_them(tmp_path):
    (prepared,) = audited(write(tmp_path, {"etcd.service": UNIT, "first.env": ENVIRONMENT}))
    assert unusual(prepared) == {}
    write(tmp_path, {"etcd.service": UNIT.strip() + " --force-new-cluster\n"})
    assert any(prepared.problems for prepared in audited(tmp_path))


def test_a_tilde_in_an_assignment_is_the_home_folder(tmp_path):
    script = "dir=~/etcd\ncd $dir\ncp etcd.conf /etc/etcd/\ncp etcd.service /etc/systemd/system/\n"
    variables = ENVIRONMENT + "ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380\n"
    files = {"etcd/a.sh": script, "etcd/etcd.service": UNIT, "etcd/etcd.conf": variables}
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {}


def test_units_with_a_host_suffix(tmp_path):
    files = {f"etcd.service.e{n}": f"[Service]\nExecStart=/bin/{command(n)}\n" for n in "123"}
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {}


def test_a_container_linux_config(tmp_path):
    text = (
        'etcd:\n  version: 3.5.1\n  name: "{HOSTNAME}"\n  discovery: https://d/1\n'
        '  initial_advertise_peer_urls: "http://{PRIVATE_IPV4}:2380"\n  force_new_cluster: true\n'
    )
    (prepared,) = audited(write(tmp_path, {"cl.conf": text}))
    assert unusual(prepared) == {"force_new_cluster": "true", "atomic_apply": False}


def test_a_role_without_an_inventory_is_reported_once(tmp_path):
    files = {
        "defaults/main.yml": "etcd_initial_advertise_peer_urls: http://a:2380\n",
        "templates/etcd.yml.j2": "initial-cluster: {{ members }}\n{{ more }}\n",
        "templates/etcd.service.j2": "[Service]\nExecStart=/bin/etcd --config-file {{ file }}\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.problems and not inventory(tmp_path).found.problems


def test_a_playbook_named_like_an_inventory(tmp_path):
    files = {
        "clusters/a": "[etcd]\ne1\ne2\ne3\n",
        "set-hosts.yml": "- hosts: all\n  tasks:\n  - debug: {msg: ansible_host}\n",
        "site.yml": "- hosts: etcd\n  tasks:\n  - template: {src: a.j2, dest: /etc/etcd/etcd.conf}\n",
        "a.j2": "ETCD_INITIAL_CLUSTER={% for h in groups.etcd %}{{h}}=http://{{h}}:1,{% endfor %}\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {}


EXTERNAL = "apiVersion: kubeadm.k8s.io/v1beta3\nkind: ClusterConfiguration\netcd:\n  external: {}\n"


@pytest.mark.parametrize(
    "files",
    [
        {"a.yaml.j2": EXTERNAL + "{% for a in b %}\n- c\n{% endfor %}\n"},
        {"a.sh": 'echo "etcd tests"\n$TOOL put a b\n'},
        {"kustomization.yaml": "resources:\n- etcd.example.io_etcdpeers.yaml\n"},
        {"a.j2": "etcdctl snapshot restore a \\\n --initial-advertise-peer-urls {{ url }}\n"},
        {"a.yaml": "nodeSelector:\n  role: etcd\n"},
        {"a.sh": 'BACKUP_DIR="/data/etcd"\n$TOOL snapshot save\n'},
    ],
)
def test_unreadable_clients_are_not_reported(tmp_path, files):
    assert not inventory(write(tmp_path, files)).found


@pytest.mark.parametrize("reader", ["kubeadm init --config a.yaml", "yq .etcd a.yaml"])
def test_commands_that_only_read_a_file(tmp_path, reader):
    files = {"a.yaml": EXTERNAL.replace("external", "local"), "a.sh": reader}
    assert not inventory(write(tmp_path, files)).found.problems


def test_a_sample_beside_its_compose_file_is_skipped(tmp_path):
    (text,) = compose().values()
    assert len(audited(write(tmp_path, {"compose.yaml": text, "compose.yaml.sample": text}))) == 1


def test_appending_to_the_file_of_debians_package(tmp_path):
    script = f"apt-get install -y etcd\ncat >> /etc/default/etcd <<END\n{ENVIRONMENT}END\n"
    (prepared,) = audited(write(tmp_path, {"a.sh": script}))
    assert unusual(prepared) == {}


def test_a_name_that_each_host_fills_in(tmp_path):
    text = (
        command(1)
        .replace("--name e1", "--name <name>")
        .replace("urls=http://e1", "urls=http://<ip>")
    )
    (prepared,) = audited(write(tmp_path, {"etcd.service": f"[Service]\nExecStart=/bin/{text}\n"}))
    assert unusual(prepared) == {}


def test_a_member_in_a_resource_of_an_unknown_kind_is_reported(tmp_path):
    spec = f"image: {IMAGE}, env: {{ETCD_INITIAL_CLUSTER: a}}"
    (problem,) = inventory(write(tmp_path, resource("example.com", spec, "App"))).found.problems
    assert "its kind is not supported" in problem.message


def test_machines_with_a_member_on_loopback_are_separate(tmp_path):
    flags = "--name a --initial-cluster a=http://localhost:2380 --initial-cluster-token t"
    files = {
        "Vagrantfile": 'Vagrant.configure("2") do |c|\n  c.vm.define "e1"\n  c.vm.define "e2"\n'
        '  c.vm.provision "shell", path: "a.sh"\nend\n',
        "a.sh": f"etcd {flags}\n",
    }
    found = audited(write(tmp_path, files))
    assert [bool(prepared.checks[0].spec.single) for prepared in found] == [True, True]


@pytest.mark.parametrize("name", ["__NAME__", "##NAME##", "{name}", "NODE_NAME", "${NAME}"])
def test_a_unit_whose_name_is_left_to_fill_in(tmp_path, name):
    line = command(1).replace("--name e1", f"--name {name}")
    (prepared,) = audited(write(tmp_path, {"etcd.service": f"[Service]\nExecStart=/bin/{line}\n"}))
    assert unusual(prepared) == {}


def test_a_flag_that_is_left_to_fill_in_is_unknown(tmp_path):
    unit = f"[Service]\nExecStart=/bin/{command(1)} --force-new-cluster=${{FORCE}}\n"
    (prepared,) = audited(write(tmp_path, {"etcd.service": unit}))
    assert "FORCE" in prepared.problems[0].message


@pytest.mark.parametrize(("remote", "reported"), [("bash b.sh", False), ("sed -i 1d b.sh", True)])
def test_a_script_that_is_run_on_virtual_machines(tmp_path, remote, reported):
    files = {"a.sh": f"gcloud compute ssh e1 --command '{remote}'\n", "b.sh": command(1)}
    assert bool(inventory(write(tmp_path, files)).found.problems) == reported


def test_a_template_without_a_list_belongs_to_its_unrendered_role(tmp_path):
    listed = "initial-cluster: {% for h in groups.a %}{{ h }}{% endfor %}\n"
    files = {
        "roles/a/templates/old/etcd.conf.j2": "ETCD_LISTEN_PEER_URLS=http://{{ ip }}:2380\n",
        "roles/a/templates/new/etcd.yml.j2": listed + "{% include 'more' %}\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.problems


@pytest.mark.parametrize("host", ["x.x.x.x", "10.0.XX.XX", "<ip>"])
def test_a_repeated_placeholder_stands_for_other_hosts(tmp_path, host):
    listed = ",".join(f"e{n}=http://{host}:2380" for n in "123")
    text = f"ETCD_NAME=e2\nETCD_INITIAL_CLUSTER={listed}\n"
    (prepared,) = audited(write(tmp_path, {"etcd.conf": text}))
    assert unusual(prepared) == {}


def test_a_variable_that_the_unit_gives_to_systemd(tmp_path):
    unit = (
        "[Service]\nExecStartPre=/bin/sh -c 'systemctl set-environment ETCD_PRE_VOTE=$(cat /a)'\n"
    )
    (prepared,) = audited(write(tmp_path, {"etcd.service": f"{unit}ExecStart=/bin/{command(1)}"}))
    assert "ETCD_PRE_VOTE" in prepared.problems[0].message


def test_a_script_that_only_installs_etcd_needs_no_row(tmp_path):
    script = "curl a.example | sh\nrm -rf /etc/etcd && mkdir /etc/etcd\n/tmp/etcd --version\n"
    files = {"install.sh": script, "etcd.service": f"[Service]\nExecStart=/bin/{command(1)}"}
    assert not inventory(write(tmp_path, files)).found.problems


def test_a_third_party_image_is_reported(tmp_path):
    files = {"compose.yaml": "services:\n  etcd:\n    image: someone/etcd-goreman\n"}
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.problems


def test_the_unrendered_roles_of_one_folder_share_a_row(tmp_path):
    text = "initial-cluster: {% for h in groups.a %}{{ h }}{% endfor %}\n{% include 'more' %}\n"
    files = {f"roles/{name}/templates/etcd.yml.j2": text for name in "ab"}
    (prepared,) = audited(write(tmp_path, files))
    assert len(prepared.problems) == 2


def test_a_proxy_needs_no_list(tmp_path):
    script = f"docker run {IMAGE} etcd -proxy on -initial-cluster=\n"
    assert not inventory(write(tmp_path, {"a.sh": script})).found


def test_an_unread_script_that_only_mentions_etcd(tmp_path):
    script = 'curl a.example | sh\nreport "etcd is healthy"\nrow "etcd" "$STATE"\n'
    assert not inventory(write(tmp_path, {"check.sh": script})).found


def test_an_upstart_job_is_not_a_list_of_commands(tmp_path):
    job = f"env ETCD_FORCE_NEW_CLUSTER=true\nexec {command(1)}\n"
    assert not any(prepared.checks for prepared in audited(write(tmp_path, {"job.conf": job})))


@pytest.mark.parametrize(
    ("name", "variables", "client"),
    [
        ("etcd-init", {}, True),
        ("job", {"ETCDCTL_ENDPOINTS": "e1:2379"}, True),
        ("e4", {}, False),
        ("etcd-init", {"ETCD_FORCE_NEW_CLUSTER": "true"}, False),
    ],
)
def test_a_helper_with_an_unread_command_is_guessed_to_be_a_client(
    tmp_path, name, variables, client
):
    services = {f"e{n}": {"image": IMAGE, "command": command(n)} for n in "123"}
    services[name] = {"image": IMAGE, "entrypoint": "/opt/job.sh", "environment": variables}
    (prepared,) = audited(write(tmp_path, {"compose.yaml": f"services: {json.dumps(services)}"}))
    assert bool(prepared.checks) == client
    assert ("is only a client" in prepared.target.cluster.doubt) == client


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ('Environment="ETCD_FORCE_NEW_CLUSTER=true"', [{"force_new_cluster": "true"}]),
        ("Environment=ETCD_OPTS=--force-new-cluster", []),
        ("EnvironmentFile=/run/etcd", []),
    ],
)
def test_a_drop_in_of_etcd_member(tmp_path, line, expected):
    lines = "".join(f"Environment={x}\n" for x in ENVIRONMENT.replace('"', "").split())
    contents = (
        f"[Service]\n{lines}Environment=ETCD_INITIAL_ADVERTISE_PEER_URLS=http://e1:2380\n{line}"
    )
    unit = {"name": "etcd-member.service", "dropins": [{"name": "a.conf", "contents": contents}]}
    write(tmp_path, {"a.yaml": f"systemd:\n  units: {json.dumps([unit])}\n"})
    assert [*map(unusual, audited(tmp_path))] == expected
    assert bool(inventory(tmp_path).found.problems) != bool(expected)


@pytest.mark.parametrize(
    ("before", "doubted"),
    [
        ("rm -rf /data; mkdir /data", True),
        ("rm -rf /data/*", True),
        ("rm -rf /data/lost+found", False),
        ("curl a || rm -rf /data", False),
    ],
)
def test_a_start_command_that_deletes_the_data(tmp_path, before, doubted):
    script = f"{before}; exec {command(2)} --data-dir /data"
    (prepared,) = audited(write(tmp_path, compose(entrypoint=["sh", "-c"], command=[script])))
    assert ("deletes the data" in prepared.target.cluster.doubt) == doubted


def test_templates_for_several_sizes(tmp_path):
    files = {
        f"etcd{n}-{len(members)}.conf": f"ETCD_NAME=%node%\nETCD_INITIAL_CLUSTER={listing(members)}\n"
        for members in ("123", "12345")
        for n in members
    }
    rows = audited(write(tmp_path, files))
    assert sorted(map(unusual, rows), key=len) == [{}, {"nodes": 5}]
    assert all(row.target.cluster.guesses for row in rows)


def test_a_further_file_with_an_unlisted_name_has_its_own_row(tmp_path):
    files = {f"etcd{n}.conf": ENVIRONMENT.replace('"e1"', f"e{n}") for n in "123x"}
    cluster, stray = audited(write(tmp_path, files))
    assert unusual(cluster) == {}
    assert "cannot bootstrap" in stray.problems[0].message


def test_a_subcommand_that_only_writes_a_static_pod(tmp_path):
    script = (
        f'#!/bin/bash\ncase "${{1:-}}" in\n  start) cat >/etc/kubernetes/manifests/etcd.yaml <<EOF\n'
        f"{pod(1, '123')}EOF\n;;\n  clean) rm -rf /etc/kubernetes/manifests/* ;;\nesac\n"
    )
    (prepared,) = audited(write(tmp_path, {"setup.sh": script}))
    assert unusual(prepared) == {}


def test_a_unit_of_a_role_has_the_release_that_the_role_downloads(tmp_path):
    files = {
        "roles/etcd/templates/etcd.service": f"[Service]\nExecStart=/bin/{command(1)}\n",
        "roles/etcd/tasks/a.yml": "- unarchive: {src: etcd-v3.5.1-linux-amd64.tar.gz, dest: /}\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {"atomic_apply": False}


def test_tags_and_backups_get_no_row(tmp_path):
    files = {
        "etcd.conf": ENVIRONMENT,
        "etcd.conf.rpmsave": "ETCD_LISTEN_CLIENT_URLS=http://localhost:2379\n",
        "infra/a.tf": 'resource "google_compute_instance" "a" {\n  tags = ["etcd"]\n}\n',
    }
    assert [*map(unusual, audited(write(tmp_path, files)))] == [{}]
    assert not inventory(tmp_path).found.problems


def test_a_unit_whose_name_is_in_an_absent_file(tmp_path):
    unit = UNIT.replace("etcd\n", f"etcd --name ${{NAME}} --initial-cluster {listing()}\n")
    (prepared,) = audited(write(tmp_path, {"etcd.service": unit}))
    assert unusual(prepared) == {}
    assert "absent EnvironmentFile" in prepared.target.cluster.doubt


def test_a_word_in_capitals_is_a_placeholder_for_the_list(tmp_path):
    (prepared,) = audited(write(tmp_path, {"etcd.conf": "ETCD_INITIAL_CLUSTER=NODES_VAL\n"}))
    assert prepared.problems[0].rule == "input/unknown"


@pytest.mark.parametrize("down", [False, True])
def test_a_service_of_runit(tmp_path, down):
    files = compose(entrypoint=["runsvdir", "-P", "/sv"], command=[], volumes=["./sv:/sv"])
    files["sv/etcd/run"] = f"#!/bin/sh\nexec chpst -u etcd {command(2)} --force-new-cluster\n"
    rows = audited(write(tmp_path, files | ({"sv/etcd/down": ""} if down else {})))
    assert rows[0].problems if down else [*map(unusual, rows)] == [{"force_new_cluster": "2"}]


@pytest.mark.parametrize(("more", "rows"), [("", 0), ("controlPlaneEndpoint: a:6443\n", 1)])
def test_a_kubeadm_file_for_certificates_starts_no_member(tmp_path, more, rows):
    text = "apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\napiServer: {}\n"
    assert len(audited(write(tmp_path, {"certs.yaml": text + more}))) == rows


def test_a_unit_with_the_variables_of_a_shell_is_a_template(tmp_path):
    unit = f"[Service]\nExecStart=/bin/etcd --name $NAME --initial-cluster {listing()}\n"
    (prepared,) = audited(write(tmp_path, {"etcd.service": unit}))
    assert unusual(prepared) == {}


def test_text_before_the_first_section_of_a_unit_is_ignored(tmp_path):
    unit = f"vi /etc/systemd/system/etcd.service\n[Service]\nExecStart=/bin/{command(1)}\n"
    (prepared,) = audited(write(tmp_path, {"etcd.service": unit}))
    assert unusual(prepared) == {}


@pytest.mark.parametrize("value", ["$A,b=$B", "a=$A$B"])
def test_a_value_that_differs_between_branches_hides_no_further_line(tmp_path, value):
    script = (
        "#!/bin/bash\nA= B=\nif curl a; then A=$(cat a) B=$(cat b); fi\n"
        f'cat >/etc/etcd/etcd.conf <<EOF\n{ENVIRONMENT}ETCD_CORS="x={value}"\n'
        'ETCD_FORCE_NEW_CLUSTER="true"\nETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380\nEOF\n'
        f"cat >/etc/systemd/system/etcd.service <<EOF\n{UNIT}EOF\n"
    )
    (prepared,) = audited(write(tmp_path, {"install.sh": script}))
    assert unusual(prepared) == {"force_new_cluster": "true"}


def test_a_template_that_passes_on_a_variable_of_the_same_name(tmp_path):
    text = ENVIRONMENT.replace('"e1"', '"${ETCD_NAME}"')
    (prepared,) = audited(write(tmp_path, {"etcd.conf": text}))
    assert unusual(prepared) == {}


def test_a_unit_that_passes_on_the_list_of_a_distant_file(tmp_path):
    files = {
        "systemd/etcd.service": UNIT[:-1] + " --initial-cluster=${ETCD_INITIAL_CLUSTER}\n",
        "k8s/etcd/cfg/etcd.conf": ENVIRONMENT,
        "get.sh": "wget https://example.com/etcd-v3.5.1-linux-amd64.tar.gz\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {"atomic_apply": False}
    assert "starts etcd with" in prepared.target.cluster.doubt
