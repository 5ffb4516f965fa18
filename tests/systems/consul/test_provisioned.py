"""Servers that scripts and playbooks set up."""

import pytest

from tests.support.systems import audited, inventory, with_unread, write

AGENT = "consul agent -server -data-dir=/d"


def collecting(first, step):
    loop = f'for a in $(dig +short peers); do\n  FLAGS="$FLAGS {step}"\ndone'
    return {"start.sh": f"#!/bin/sh\n{first}\n{loop}\n{AGENT} -bootstrap-expect=3 $FLAGS\n"}


def playbook(*tasks):
    unit = f"[Service]\nExecStart=/bin/{AGENT} -config-dir /etc/consul.d/server\n"
    start = "copy: {src: consul.service, dest: /etc/systemd/system/consul.service}"
    steps = "".join(f"  - {task}\n" for task in (start, *tasks))
    return {
        "site.yml": f"- hosts: all\n  tasks:\n{steps}",
        "hosts": "[consul]\na\nb\nc\n",
        "consul.service": unit,
        "server.json": '{"server": true, "bootstrap_expect": 3, "retry_join": ["a"]}',
        "first.json": '{"server": true, "bootstrap": true, "data_dir": "/d"}',
    }


def vagrant(script, settings="", before=""):
    machine = 'c.vm.define("n#{i}") { |m| m.vm.provision :shell, path: "p.sh" }'
    return {
        "Vagrantfile": f'{before}\nVagrant.configure("2") do |c|\n3.times {{ |i| {machine} }}\nend',
        "p.sh": script,
        "conf/a.hcl": f'server = true\nbootstrap_expect = 3\nretry_join = ["n0"]\n{settings}',
    }


INSTALL = "cp /vagrant/conf/a.hcl /etc/consul.d/a.hcl"
SERVER = "copy: {src: server.json, dest: /etc/consul.d/server/a.json}"
READ = {
    "unless installed": vagrant(f"command -v consul || {INSTALL}"),
    "once installed": vagrant(f"touch /tmp/consul\nwhich consul || exit 1\n{INSTALL}"),
    "unless the program exists": vagrant(f"[ ! -f /usr/local/bin/consul ] && {INSTALL}"),
    "unless configured": vagrant(f"touch /tmp/consul\ntest -d /etc/consul.d || {INSTALL}"),
    "rescue": vagrant(INSTALL, before="begin\nrequire 'yaml'\nrescue LoadError\nputs 1\nend"),
    "module": vagrant(INSTALL, before="module OS\ndef OS.mac?\ntrue\nend\nend\nputs OS.mac?"),
    "splat": vagrant(INSTALL, before="a = {b: 1}\nexit if {c: 2, **a}[:b] != 1\nputs(**a)"),
    "interfaces": vagrant(INSTALL, before="a = `VBoxManage list bridgedifs`\nputs a =~ /#{a}/"),
    "administration": vagrant(
        f"add-apt-repository ppa:a/redis-server\n{INSTALL}\nrestorecon -R /etc/consul.d"
    ),
    "touched": {
        "up.sh": "touch /etc/consul.d/a.hcl\nprintf 'server = true\\nbootstrap_expect = 3\\n'"
        " | tee -a /etc/consul.d/a.hcl\nconsul agent -config-dir /etc/consul.d"
    },
    "helper in a standard folder": playbook(
        SERVER, "copy: {src: wait.sh, dest: /usr/local/bin}", "command: /usr/local/bin/wait.sh"
    )
    | {"wait.sh": "#!/bin/sh\nsleep 5"},
    "mirror": {
        "up.sh": "for n in 1 2 3; do docker run --name c$n arm64v8/"
        + f"{AGENT} -bootstrap-expect 3; done"
    },
    "rsync": vagrant(
        "rsync -a --chown=a:a /vagrant/conf/ /c\nconsul agent -config-dir /c -data-dir /d"
    ),
    "no zones": vagrant(INSTALL, 'autopilot { redundancy_zone_tag = "az" }'),
    "stable chart": {"up.sh": "helm install consul stable/consul --set Storage=2Gi"},
    "stable values": {"consul-values.yaml": "Replicas: 3"},
    "region of the rendered chart": {
        "compose.yaml": "services:\n  a:\n    image: consul\n    scale: 3\n    command: agent -server"
        " -bootstrap-expect 3 -config-file /consul/extra-config/locality.json",
        "old.json": '{"server": true, "data_dir": "/consul/data", "retry_join": ["b"]}',
    },
    "concatenated joins": collecting("FLAGS=''", '"-join=$a"'),
    "archives": vagrant(f"cd /\n{INSTALL}\nunzip consul__linux_amd64.zip\nunzip awscliv2.zip"),
    "image pull": vagrant(f"docker run consul {AGENT} -bootstrap-expect 3")
    | {
        "pull.yml": "- hosts: all\n  tasks:\n  - docker_image:\n      name: consul\n",
        "conf/a.hcl": "",
    },
    "collected joins": collecting('FLAGS=""', "-retry-join $a"),
    "file that is not loaded": playbook(
        SERVER, "copy: {src: first.json, dest: /etc/consul.d/bootstrap/a.json}"
    ),
    "chained comparison": playbook(
        SERVER,
        "copy: {src: first.json, dest: /etc/consul.d/server/b.json}\n    when: 1 == 1 == 2",
    ),
}


@pytest.mark.release
@pytest.mark.parametrize("files", READ.values(), ids=READ)
def test_three_servers_that_expect_three(tmp_path, files):
    (cluster,) = audited(write(tmp_path, files))
    assert not inventory(tmp_path).found.problems
    values = cluster.checks[0].values
    assert (values["nodes"], values["bootstrap_expect"]) == (3, "3")


@pytest.mark.parametrize(
    ("first", "step"),
    [("FLAGS=", "-ui -bootstrap"), ("FLAGS=$1", "-join $a"), ("", "-join $a"), ("FLAGS=", "$a")],
)
def test_a_variable_that_may_hold_other_flags_gives_no_verdict(tmp_path, first, step):
    (cluster,) = audited(write(tmp_path, collecting(first, step)))
    assert cluster.problems


def test_a_file_for_an_external_volume_has_no_row_of_its_own(tmp_path):
    files = {
        "compose.yaml": "services:\n  a: {image: consul, command: agent, volumes: ['v:/consul']}\n"
        "volumes: {v: {external: true}}",
        "server.hcl": 'server = true\nretry_join = ["a"]',
    }
    (cluster,) = audited(write(tmp_path, files))
    assert cluster.problems


@pytest.mark.parametrize(("namespace", "known"), [("x", True), ("y", False)])
@pytest.mark.parametrize("script", ["up.sh", "README.adoc", "README.rst"])
def test_a_config_map_is_created_where_the_manifest_is_applied(tmp_path, namespace, known, script):
    mount = "{name: c, mountPath: /consul/config}"
    container = f"{{name: c, image: consul, args: [agent], volumeMounts: [{mount}]}}"
    files = {
        "pod.yaml": "apiVersion: v1\nkind: Pod\nmetadata: {name: c}\nspec:\n"
        f"  containers: [{container}]\n  volumes: [{{name: c, configMap: {{name: c}}}}]",
        "a.json": '{"server": true, "bootstrap": true}',
        script: "# Consul\nkubectl create cm -n x c --from-file=a.json\n"
        f"kubectl apply -n {namespace} -f pod.yaml",
    }
    assert any(cluster.problems for cluster in audited(write(tmp_path, files))) != known


def test_files_for_different_sizes_are_alternatives(tmp_path):
    files = {
        f"for{n}.hcl": f'server = true\nbootstrap_expect = {n}\ndata_dir = "/d"' for n in (1, 3)
    }
    values = (cluster.checks[0].values for cluster in audited(write(tmp_path, files)))
    assert [(v["nodes"], v["bootstrap_expect"]) for v in values] == [(1, "1"), (3, "3")]


def test_the_values_of_a_neighbouring_chart_are_not_reported(tmp_path):
    values = "server:\n  ha: {replicas: 3}\n  image:\n    repository: vault\n"
    assert not inventory(write(tmp_path, {"consul/vault-values.yaml": values})).found


@pytest.mark.parametrize(
    "text",
    [
        'resource "consul_node" "a" {}',
        'resource "x" "a" {\n  inline = ["sudo /opt/consul/bin/run-consul --client"]\n}',
    ],
)
def test_terraform_for_clients_has_no_row(tmp_path, text):
    assert not inventory(write(tmp_path, {"main.tf": text + "\n"})).found.problems


def test_an_unused_file_is_in_the_project_of_the_vagrantfile(tmp_path):
    files = {
        "Vagrantfile": 'Vagrant.configure(2) { |c| c.vm.provision :shell, path: "boot/a.sh" }',
        "boot/a.sh": "consul agent -server -config-file /etc/absent.json",
        "nodes/b.json": '{"server": true, "retry_join": ["10.0.0.1"]}',
    }
    (cluster,), (unread,) = with_unread(write(tmp_path, files))
    assert cluster.problems[0].related == (unread.location,)


@pytest.mark.parametrize(("version", "starts"), [("0.9.3", True), ("1.7.3", False)])
def test_only_old_releases_read_a_file_with_any_extension(tmp_path, version, starts):
    service = f"image: consul:{version}, volumes: [./a.conf:/a.conf]"
    files = {
        "compose.yaml": f"services:\n  c: {{{service}, command: agent -config-file /a.conf}}",
        "a.conf": '{"server": true, "bootstrap": true}',
    }
    (cluster,) = audited(write(tmp_path, files))
    assert bool(cluster.problems) != starts


def test_a_copy_of_the_entry_point_gets_no_local_configuration(tmp_path):
    files = {
        "compose.yaml": "services:\n  c: {build: .}",
        "Dockerfile": 'FROM other\nCOPY run.sh /\nCMD ["sh", "/run.sh"]',
        "run.sh": '[ -n "$CONSUL_LOCAL_CONFIG" ] && echo "$CONSUL_LOCAL_CONFIG" > /c.json\n'
        f"{AGENT} -bootstrap ${{CONSUL_LOCAL_CONFIG:+-config-file /c.json}}",
    }
    (cluster,) = audited(write(tmp_path, files))
    assert cluster.checks[0].spec.single


def test_an_example_calls_the_role_that_contains_it(tmp_path):
    files = {
        "meta/main.yml": "dependencies: []",
        "tasks/main.yml": f"- shell: {AGENT} -bootstrap-expect 2 -retry-join a",
        "examples/site.yml": "- hosts: all\n  roles: [someone.consul]",
        "examples/hosts": "[all]\na\nb\nc",
    }
    (cluster,) = audited(write(tmp_path / "ansible-consul", files))
    assert cluster.checks[0].values["nodes"] == 3
    assert "the role someone.consul" in cluster.target.cluster.doubt


def test_a_release_in_a_disabled_module_has_no_row(tmp_path):
    files = {
        "main.tf": 'module "a" {\n  source = "./a"\n  count = 0\n}',
        "a/main.tf": 'resource "helm_release" "a" {\n  chart = "consul"\n}',
    }
    assert not inventory(write(tmp_path, files)).found.problems


@pytest.mark.parametrize(("first", "known"), [("ping: {}", True), ("apt: name=consul", False)])
def test_a_new_host_has_no_server_to_ask_for_its_version(tmp_path, first, known):
    tasks = [
        first,
        "{command: consul --version, register: old}",
        "{copy: {dest: /etc/consul.d/a.hcl, content: 'bootstrap_expect = 2'}, when: old.rc != 0}",
        f"shell: {AGENT} -config-dir /etc/consul.d",
    ]
    playbook = "- hosts: all\n  tasks:\n" + "".join(f"  - {task}\n" for task in tasks)
    (cluster,) = audited(write(tmp_path, {"site.yml": playbook, "hosts": "[all]\na\nb\nc"}))
    assert bool(cluster.problems) != known


@pytest.mark.parametrize("flags", ["", "--server --skip-consul-config"])
def test_run_consul_loads_its_directory(tmp_path, flags):
    write_file = "printf 'server = true\\nbootstrap = true' > /opt/consul/config/a.hcl"
    files = {
        "main.tf": 'resource "aws_instance" "a" {\n  user_data = file("a.sh")\n}',
        "a.sh": f"#!/bin/bash\n{write_file}\n/opt/consul/bin/run-consul {flags}",
    }
    (cluster,) = audited(write(tmp_path, files))
    assert cluster.checks[0].spec.single


@pytest.mark.parametrize(("test", "guessed"), [("found", True), ("not found", False)])
def test_a_task_that_is_skipped_without_a_server_is_a_guess(tmp_path, test, guessed):
    tasks = [
        "{command: which consul, register: old}",
        "set_fact: {found: '{{ old.rc == 0 }}'}",
        f"{{copy: {{dest: /etc/consul.d/a.hcl, content: 'bootstrap = true'}}, when: {test}}}",
        f"shell: {AGENT} -config-dir /etc/consul.d",
    ]
    playbook = "- hosts: all\n  tasks:\n" + "".join(f"  - {task}\n" for task in tasks)
    (cluster,) = audited(write(tmp_path, {"site.yml": playbook, "hosts": "[all]\na\nb\nc"}))
    assert ("no server yet" in cluster.target.cluster.doubt) == guessed


def test_an_image_is_no_resource_of_the_provider(tmp_path):
    text = 'resource "openstack_compute_volume" "a" {\n  image = "consul_server"\n}\n'
    assert inventory(write(tmp_path, {"main.tf": text})).found.problems


def test_run_consul_with_an_unknown_role_is_no_client(tmp_path):
    script = "echo '{}' > /opt/consul/config/a.json\n/opt/consul/bin/run-consul --$(cat /etc/role)"
    text = 'resource "aws_instance" "a" {\n  user_data = file("a.sh")\n}\n'
    (cluster,) = audited(write(tmp_path, {"main.tf": text, "a.sh": f"#!/bin/sh\n{script}"}))
    assert "no file gives the role" in str(cluster.problems)


def test_a_copy_of_a_script_that_a_playbook_runs_keeps_its_row(tmp_path):
    script = f"#!/bin/sh\n{AGENT} -bootstrap-expect 3 -retry-join a"
    files = {
        "aws/main.tf": 'resource "aws_instance" "a" {\n  count = 3\n  user_data = file("a.sh")\n}',
        "aws/a.sh": script,
        "own/a.sh": script,
        "own/site.yml": "- hosts: all\n  tasks: [{script: a.sh}]",
        "own/hosts": "[all]\na\nb",
    }
    assert sorted(c.target.cluster.size for c in audited(write(tmp_path, files))) == [2, 3]


def test_an_unknown_command_may_bootstrap_the_files_of_a_machine(tmp_path):
    script = "mkdir -p /etc/consul.d; cp /vagrant/consul.json /etc/consul.d/consul.json"
    step = f'c.vm.provision "shell", inline: "{script}"'
    files = {
        "Vagrantfile": f'Vagrant.configure("2") do |c|\n{step}\nend',
        "consul.json": '{"server": true, "data_dir": "/d"}',
    }
    (prepared,) = audited(write(tmp_path, files))
    assert "command was not found" in prepared.problems[0].message
