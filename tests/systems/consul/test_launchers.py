"""Wrappers, hooks, mounts and closures around an agent."""

import pytest

from splitbrain.audit.checking import describe
from tests.support.systems import audited, family, inventory, write

AGENT = "agent -server -bootstrap-expect=3 -retry-join=a"
SERVER = 'server = true\nbootstrap_expect = 3\ndata_dir = "/d"\n'


def only(tmp_path, files):
    (cluster,) = audited(write(tmp_path, files))
    assert not inventory(tmp_path).found.problems
    return cluster


def sized(cluster):
    values = cluster.checks[0].values
    return values["nodes"], values["bootstrap_expect"]


@pytest.mark.parametrize(
    "form",
    [
        "su consul word --command '{}'",
        "su consul --command='{}'",
        "su - consul -s /bin/sh -lc '{}'",
        "su -c true consul --session-command '{}'",
        "su consul -- -c '{}'",
        "runuser -l consul -c'{}'",
        "runuser -u consul -- {}",
    ],
)
def test_the_command_of_su_is_found(tmp_path, form):
    script = "#!/bin/sh\n" + form.format(f"consul {AGENT} -data-dir=/d")
    assert sized(only(tmp_path, {"up.sh": script})) == (3, "3")


def containers(mount):
    command = ", ".join(f'"{word}"' for word in AGENT.split())
    body = f'count = 3\nname = "c${{count.index}}"\nimage = "consul"\ncommand = [{command}]'
    return {"main.tf": f'resource "docker_container" "c" {{\n{body}\n{mount}\n}}\n'}


@pytest.mark.parametrize(
    ("target", "locked", "starts"),
    [("/consul/data", "true", False), ("/consul/data", "false", True), ("/consul", "true", True)],
)
@pytest.mark.parametrize(
    "block",
    [
        'volumes {\nvolume_name = "v${count.index}"\ncontainer_path = "%s"\nread_only = %s\n}',
        'mounts {\ntype = "volume"\ntarget = "%s"\nsource = "v${count.index}"\nread_only = %s\n}',
    ],
)
def test_a_server_does_not_start_on_a_read_only_volume(tmp_path, block, target, locked, starts):
    cluster = only(tmp_path, containers(block % (target, locked)))
    rules = {d.rule for check in cluster.checks for d in check.spec.diagnostics}
    assert ("storage/read-only" in rules) != starts


@pytest.mark.parametrize(("hook", "leaves"), [("consul leave", True), ("sleep 5", False)])
def test_a_hook_makes_a_server_leave(tmp_path, hook, leaves):
    stop = f"lifecycle: {{preStop: {{exec: {{command: [sh, -c, {hook}]}}}}}}"
    container = f"{{name: c, image: consul, args: [{AGENT.replace(' ', ', ')}], {stop}}}"
    spec = f"spec: {{replicas: 3, template: {{spec: {{containers: [{container}]}}}}}}"
    manifest = f"apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {{name: a}}\n{spec}"
    assert only(tmp_path, {"a.yaml": manifest}).checks[0].values["leave_on_terminate"] == leaves


def test_an_unknown_image_with_the_files_of_a_server_is_a_guess(tmp_path):
    service = "{image: acme/stack, scale: 5, volumes: ['./s.hcl:/etc/consul.d/s.hcl']}"
    cluster = only(tmp_path, {"compose.yaml": f"services:\n  a: {service}", "s.hcl": SERVER})
    assert sized(cluster) == (5, "3")
    assert cluster.target.cluster.guesses


@pytest.mark.parametrize(
    ("services", "size"),
    [("a: {image: x/consul}, b: {image: x/consul}", ""), ("a: {image: x/consul, scale: 3}", "3")],
)
def test_agents_of_unknown_roles_are_not_counted(tmp_path, services, size):
    cluster = only(tmp_path, {"compose.yaml": f"services: {{{services}}}"})
    assert describe(cluster).nodes == size


@pytest.mark.parametrize(
    "body",
    [
        "%w[a b c].each.with_index(1) { |n, i| c.vm.define(n + i.to_s, &node) }",
        "%w[a b c].each { |n| c.vm.define(n) { |m| node.call(m) } }",
    ],
)
@pytest.mark.parametrize("closure", ["proc", "lambda", "Proc.new"])
def test_closures_and_enumerators_define_machines(tmp_path, body, closure):
    node = (
        f'node = {closure} {{ |m| m.vm.provision :shell, inline: "consul {AGENT} -data-dir=/d" }}'
    )
    files = {"Vagrantfile": f'{node}\nVagrant.configure("2") do |c|\n{body}\nend'}
    assert sized(only(tmp_path, files)) == (3, "3")


def test_unknown_code_on_a_client_leaves_a_guess_with_the_servers(tmp_path):
    tasks = (
        "copy: {src: consul.service, dest: /etc/systemd/system/consul.service}",
        "copy: {src: '{{ group_names[0] }}.hcl', dest: /etc/consul.d/a.hcl}",
        "{shell: 'curl https://example.org/app | sh', when: inventory_hostname == 'd'}",
    )
    files = {
        "site.yml": "- hosts: all\n  tasks:\n" + "".join(f"  - {task}\n" for task in tasks),
        "hosts": "[server]\na\nb\nc\n[client]\nd\n",
        "consul.service": "[Service]\nExecStart=/bin/consul agent -config-dir /etc/consul.d",
        "server.hcl": SERVER + 'retry_join = ["a"]',
        "client.hcl": 'data_dir = "/d"\nretry_join = ["a"]',
    }
    cluster = only(tmp_path, files)
    assert sized(cluster) == (3, "3")
    assert cluster.target.cluster.guesses


CHART = (
    "helmCharts:\n- {name: consul, repo: 'https://helm.releases.hashicorp.com', valuesFile: v.yaml"
)
GENERATOR = "apiVersion: builtin\nkind: HelmChartInflationGenerator\nmetadata: {name: c}\n"


@pytest.mark.parametrize(
    ("kustomization", "size"),
    [(CHART + ", valuesInline: {server: {replicas: 5}}}", 5), ("generators: [consul.yaml]", 3)],
)
def test_kustomize_inflates_a_chart(tmp_path, kustomization, size):
    files = {
        "kustomization.yaml": kustomization,
        "consul.yaml": GENERATOR + "chartName: consul\nvalues: v.yaml",
        "v.yaml": "global: {name: consul}\nserver: {replicas: 3}",
    }
    assert sized(only(tmp_path, files)) == (size, str(size))


@pytest.mark.parametrize(
    "files",
    [
        {"kustomization.yaml": CHART + "}\nreplicas: [{name: consul-server, count: 2}]"},
        {"kustomization.yaml": CHART + "}\nnamePrefix: a-"},
        {
            "kustomization.yaml": CHART + "}",
            "b/kustomization.yaml": "resources: [..]",
            "c/kustomization.yaml": "resources: [../b]\npatches: [{path: p.yaml}]",
        },
    ],
)
def test_a_chart_that_kustomize_may_patch_is_reported(tmp_path, files):
    files = files | {"v.yaml": "global: {name: consul}\nserver: {replicas: 3}"}
    found = inventory(write(tmp_path, files)).found
    assert found.problems
    assert not found.nodes


def test_overlays_without_edits_share_the_chart_of_their_base(tmp_path):
    files = {
        "base/kustomization.yaml": CHART + "}",
        "base/v.yaml": "global: {name: consul}\nserver: {replicas: 3}",
        "a/kustomization.yaml": "resources: [../base]",
        "b/kustomization.yaml": "bases: [../base]",
    }
    assert sized(only(tmp_path, files)) == (3, "3")
    assert not inventory(tmp_path).found.problems


def test_a_vagrantfile_is_configured_after_it_is_loaded(tmp_path):
    step = f'm.vm.provision :shell, inline: "consul {AGENT} -data-dir=/d"'
    machine = f'c.vm.define("n#{{i}}") {{ |m| {step} }}'
    text = f'Vagrant.configure("2") do |c|\nn.times {{ |i| {machine} }}\nend\ndef n\n3\nend'
    assert sized(only(tmp_path, {"Vagrantfile": text})) == (3, "3")


def test_an_old_template_escapes_every_dollar(tmp_path):
    template = 'data "template_file" "t" {\ntemplate = "${file("t.sh")}"\nvars {\nn = 3\n}\n}'
    machine = (
        'resource "aws_instance" "a" {\ncount = 3\nuser_data = data.template_file.t.rendered\n}'
    )
    script = f"#!/bin/bash\nh=$$(hostname)\nconsul {AGENT} -data-dir=/d -node=$${{h}}\n"
    assert sized(only(tmp_path, {"main.tf": f"{template}\n{machine}\n", "t.sh": script})) == (
        3,
        "3",
    )


def test_the_official_image_starts_without_settings(tmp_path):
    write_once = f"[ -f /consul/config/a.hcl ] || cat >/consul/config/a.hcl <<END\n{SERVER}END"
    service = "{image: consul, scale: 3, entrypoint: sh /up.sh, volumes: ['./up.sh:/up.sh']}"
    files = {
        "compose.yaml": f"services:\n  a: {service}",
        "up.sh": f"{write_once}\ndocker-entrypoint.sh agent",
    }
    assert sized(only(tmp_path, files)) == (3, "3")


@pytest.mark.parametrize(
    "test",
    [
        "servers == 6",
        "servers | length > 2",
        "host == servers[0]",
        "is_server != true",
        "server == false",
    ],
)
def test_a_condition_that_is_no_role_chooses_no_branch(tmp_path, test):
    branches = "bootstrap_expect = 3\n{% else %}\nbootstrap_expect = 1\n{% endif %}"
    text = f"server = true\n{{% if {test} %}}\n{branches}"
    assert only(tmp_path, {"consul.hcl.j2": text}).problems


def test_a_cookbook_library_is_reported(tmp_path):
    code = "node.normal['consul']['bootstrap_expect'] = size"
    assert inventory(write(tmp_path, {"libraries/server.rb": code})).found.problems


def unreachable(cluster):
    return any(family(d) == "network/unreachable" for d in cluster.checks[0].spec.diagnostics)


@pytest.mark.parametrize(
    ("more", "fails"),
    [("", True), ('retry_join = ["127.0.0.2"]', False), ("ports { serf_lan = 9301 }", False)],
)
def test_servers_with_one_loopback_address_cannot_meet(tmp_path, more, fails):
    text = f'{SERVER}advertise_addr = "127.0.0.1"\n{more}'
    assert unreachable(only(tmp_path, {"server.hcl": text})) == fails


@pytest.mark.parametrize(("flags", "fails"), [("", True), ("-serf-lan-port=930$n", False)])
def test_servers_need_their_own_address_or_port(tmp_path, flags, fails):
    run = f"docker run --net=host --name c$n consul {AGENT} -advertise=10.0.0.1 {flags}"
    assert unreachable(only(tmp_path, {"up.sh": f"for n in 1 2 3; do {run}; done"})) == fails


@pytest.mark.parametrize(
    ("address", "port", "fails"),
    [
        ("10.0.0.$n", 9301, True),
        ("IP$n", 9301, True),
        ("10.0.0.$n", 8301, False),
        ("172.17.0.$n", 9301, False),
    ],
)
def test_an_advertised_port_keeps_its_number(tmp_path, address, port, fails):
    ports = f"-p 8300:8300 -p {port}:8301"
    run = f"docker run --net=n {ports} --name c$n consul {AGENT} -advertise={address}"
    (check,) = only(tmp_path, {"up.sh": f"for n in 1 2 3; do {run}; done"}).checks
    assert any(d.rule == "network/wrong-advertised" for d in check.spec.diagnostics) == fails


def test_a_pattern_matches_the_copy_of_a_folder(tmp_path):
    script = "cp /srv/consul/*.hcl /etc/consul.d/\nconsul agent -config-dir /etc/consul.d"
    cluster = only(tmp_path, {"consul/up.sh": script, "consul/a.hcl": SERVER})
    assert sized(cluster) == (3, "3")
    assert cluster.target.cluster.servers[0].process


def test_fewer_servers_than_expected_are_not_the_size(tmp_path):
    service = f"{{image: consul, scale: 2, command: {AGENT}, env_file: absent}}"
    cluster = only(tmp_path, {"compose.yaml": f"services:\n  a: {service}"})
    assert cluster.problems
    assert not describe(cluster).nodes


@pytest.mark.parametrize(
    ("header", "options", "known"),
    [
        ('module "c" {\nsource = "a/consul/aws"\ncluster_size = 5', "", True),
        ('module "c" {\nsource = "a/consul/aws"\ncluster_size = 5', "--skip-consul-config", False),
        ('module "c" {\nsource = "a/consul/aws"', "", False),
        ('resource "aws_instance" "c" {\ncount = 5', "", False),
    ],
)
def test_run_consul_expects_the_size_of_its_group(tmp_path, header, options, known):
    script = f"#!/bin/sh\\nrun-consul --server --cluster-tag-key k {options}"
    (cluster,) = audited(write(tmp_path, {"main.tf": f'{header}\nuser_data = "{script}"\n}}\n'}))
    assert bool(cluster.problems) != known
    assert not known or (sized(cluster) == (5, "5") and cluster.target.cluster.guesses)


def test_development_agents_of_different_datacenters_are_separate(tmp_path):
    script = "".join(
        f"consul agent -dev -node=a -datacenter=d{n} -http-port={n} &\n" for n in "123"
    )
    assert [sized(c)[0] for c in audited(write(tmp_path, {"up.sh": script}))] == [1, 1, 1]


def test_a_server_of_another_namespace_joins_by_a_qualified_name(tmp_path):
    def manifest(name, replicas, command):
        pod = f"{{containers: [{{name: c, image: consul, args: [{command.replace(' ', ', ')}]}}]}}"
        spec = f"{{serviceName: {name}, replicas: {replicas}, template: {{spec: {pod}}}}}"
        metadata = f"{{name: {name}, namespace: {name}}}"
        return f"apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {metadata}\nspec: {spec}"

    files = {
        "a/s.yaml": manifest("a", 3, AGENT),
        "b/s.yaml": manifest("b", 1, "agent -server -join=a.a"),
    }
    assert sized(only(tmp_path, files))[0] == 4


@pytest.mark.parametrize(("size", "rows"), [("cluster_size = 3", 1), ("", 2)])
def test_an_unused_copy_of_run_consul_gets_no_row(tmp_path, size, rows):
    script = "#!/bin/sh\nrun-consul --server --cluster-tag-key k"
    module = f'module "c" {{\nsource = "a/consul/aws"\n{size}\nuser_data = file("a.sh")\n}}\n'
    files = {"a/main.tf": module, "a/a.sh": script, "b/b.sh": script}
    assert len(audited(write(tmp_path, files))) == rows


@pytest.mark.parametrize(("key", "known"), [("size", True), ("user-data", False)])
def test_metadata_is_built_with_the_old_map_function(tmp_path, key, known):
    script = f'metadata_startup_script = "consul {AGENT} -data-dir=/d"'
    metadata = f'metadata = merge(map("{key}", "a"), {{}})'
    text = f'resource "google_compute_instance" "a" {{\ncount = 3\n{script}\n{metadata}\n}}\n'
    assert bool(audited(write(tmp_path, {"main.tf": text}))[0].problems) != known


def test_a_release_has_an_unknown_address_in_a_list(tmp_path):
    values = "server: {replicas: 3}\\nexternalServers:\\n  hosts: [${aws_instance.a.private_ip}]"
    release = f'chart = "hashicorp/consul"\nvalues = ["{values}"]'
    text = f'resource "helm_release" "c" {{\n{release}\n}}\nresource "aws_instance" "a" {{}}\n'
    assert sized(only(tmp_path, {"main.tf": text})) == (3, "3")


@pytest.mark.parametrize(("last", "joined"), [('retry_join = ["10.0.0.1"]', True), ("", False)])
def test_a_file_that_joins_nothing_may_stay_apart(tmp_path, last, joined):
    lines = ("", 'retry_join = ["10.0.0.1", "127.0.0.1"]', last)
    files = {f"{n}.hcl": f'{SERVER}bind_addr = "10.0.0.{n}"\n{x}' for n, x in enumerate(lines, 1)}
    assert bool(only(tmp_path, files).checks[0].spec.unspecified) != joined


def test_an_unused_file_beside_the_mounted_one_gets_no_row(tmp_path):
    text = 'server = true\ndata_dir = "/consul/data"\nretry_join = ["%s"]'
    service = (
        f"{{image: consul, scale: 3, command: {AGENT.replace(' -server', '')}, volumes: [%s]}}"
    )
    files = {
        "run/compose.yaml": "services:\n  a: " + service % "'../conf/a.hcl:/consul/config/a.hcl'",
        "conf/a.hcl": text % "a",
        "conf/b.hcl": text % "b",
    }
    assert sized(only(tmp_path, files)) == (3, "3")


def test_vagrant_uploads_to_the_home_folder(tmp_path):
    upload = 'm.vm.provision :file, source: "a.sh", destination: "$HOME/b.sh"'
    machine = f'c.vm.define("n#{{i}}") {{ |m| {upload}; m.vm.provision :shell, inline: "sh b.sh" }}'
    text = f'Vagrant.configure("2") do |c|\n5.times {{ |i| {machine} }}\nend'
    files = {"Vagrantfile": text, "a.sh": f"consul {AGENT} -data-dir=/d"}
    assert sized(only(tmp_path, files)) == (5, "3")
