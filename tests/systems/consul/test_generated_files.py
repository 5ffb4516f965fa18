"""Settings that scripts, images, roles, Terraform and Helm releases provide."""

import pytest

from splitbrain.configuration.settings import Guess
from tests.support.systems import audited, inventory, write

FLAGS = "-server -bootstrap-expect=3 -retry-join=c1"


def values(tmp_path, files):
    assert not inventory(write(tmp_path, files)).found.problems
    (cluster,) = audited(tmp_path)
    if cluster.problems:
        return None
    return [cluster.checks[0].values[name] for name in ("nodes", "bootstrap_expect")]


def compose(service, more=""):
    return "services:\n" + "".join(f"  c{n}: {service}\n" for n in (1, 2, 3)) + more


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ("--arg k $KEY '.encrypt = $k'", [3, "2"]),
        ("'.bootstrap_expect = 3 | .ports.http = -1'", [3, "3"]),
        ("--argjson n 1 '.bootstrap_expect=$n'", [3, "1"]),
        ("'.bootstrap_expect = 2 + 1'", None),
        ("'.bootstrap_expect += 1'", None),
        ("'del(.bootstrap_expect)'", None),
        ("-n '.server = true'", None),
    ],
)
def test_jq_assigns_keys(tmp_path, arguments, expected):
    files = {
        "compose.yaml": compose("{build: ., command: agent}"),
        "base": '{"server": true, "bootstrap_expect": 2, "retry_join": ["c1"]}',
        "Dockerfile": "FROM consul\nENV KEY=k\nCOPY base /base\n"
        f"RUN cat /base | jq {arguments} > /consul/config/a.json\n",
    }
    assert values(tmp_path, files) == expected


@pytest.mark.parametrize("base", ["alpine:3.18", "consul:1.15"])
def test_a_client_with_its_own_entry_point_adds_nothing(tmp_path, base):
    client = "  client: {build: ., command: -retry-join=c1}\n"
    files = {
        "compose.yaml": compose(f"{{image: consul, command: agent {FLAGS}}}", client),
        "Dockerfile": f'FROM {base}\nCOPY go.sh /go.sh\nRUN mkdir /c\nENTRYPOINT ["/go.sh"]\n',
        "go.sh": '#!/bin/sh\n[ -n "$EXTRA_CONFIG" ] && echo "$EXTRA_CONFIG" > /c/x.json\n'
        'exec consul agent -config-dir=/c $BIND "$@"\n',
    }
    assert values(tmp_path, files) == [3, "3"]


@pytest.mark.parametrize(
    ("more", "expected"),
    [
        ({}, [5, "5"]),
        ({"roles/c/defaults/main.yml": "consul_size: 3"}, [3, "3"]),
        ({"roles/c/defaults/main.yml": "consul_size: 3", "README.md": "consul_size: 3"}, [3, "3"]),
        ({"roles/c/defaults/main.yml": "consul_size: 3", "README.md": "consul_size: 7"}, None),
        ({"group_vars/all.yml": "consul_size: 3"}, None),
    ],
)
def test_a_role_default_is_a_guess(tmp_path, more, expected):
    template = (
        "{{ ansible_managed | comment }}\nserver = true\n"
        'bootstrap_expect = {{ consul_size | default(5) }}\nretry_join = ["a"]\n'
    )
    assert values(tmp_path, {"roles/c/templates/consul.hcl.j2": template} | more) == expected
    notes = audited(tmp_path)[0].target.cluster.servers[0].workload.notes
    assert any(isinstance(note, Guess) for note in notes) == bool(expected)


@pytest.mark.parametrize(
    ("block", "expected"),
    [
        ('upload {\nfile = "/consul/config/a.hcl"\ncontent = "bootstrap_expect = 2"\n}', [3, "2"]),
        ('upload {\nfile = "/consul/config/a.hcl"\nsource = trim("-part-", "-")\n}', [3, "3"]),
        ('upload {\nfile = "/consul/config/a.hcl"\ncontent = var.text\n}', None),
        ('upload {\nfile = "/consul/config/a.hcl"\ncontent_base64 = "e30="\n}', None),
        ('start = false\nupload {\nfile = "/consul/config/a.hcl"\nsource = "part"\n}', None),
        (
            'mounts {\ntype = "bind"\nsource = "${path.cwd}/part"\ntarget = "/consul/config/a.hcl"\n}',
            [3, "3"],
        ),
    ],
)
def test_terraform_puts_files_into_containers(tmp_path, block, expected):
    resource = (
        'variable "text" {}\nresource "docker_container" "c" {\ncount = 3\nimage = "consul"\n'
        'name = "c${count.index}"\ncommand = ["agent", "-server", "-retry-join=c0"]\n'
    )
    files = {"main.tf": f"{resource}{block}\n}}\n", "part": "bootstrap_expect = 3"}
    assert values(tmp_path, files) == expected


@pytest.mark.parametrize("server", ["consul", "hub.example:5000/team/consul:1.12.3"])
def test_a_mirror_is_the_official_image_by_a_guess(tmp_path, server):
    client = "  client: {image: hub.example:5000/team/consul:1.12.3, command: agent -join=c1}\n"
    files = {"compose.yaml": compose(f"{{image: {server}, command: agent {FLAGS}}}", client)}
    assert values(tmp_path, files) == [3, "3"]
    assert "copy of the official image" in audited(tmp_path)[0].target.cluster.doubt


@pytest.mark.parametrize("image", ["team/consul:1.12.3", "hub.example/team/consul:mine"])
def test_another_image_has_an_unknown_start_script(tmp_path, image):
    files = {"compose.yaml": compose(f"{{image: {image}, command: agent {FLAGS}}}")}
    assert values(tmp_path, files) is None


@pytest.mark.parametrize(("size", "expected"), [("5", [5, "5"]), ("count.index", None)])
def test_an_optional_release_is_checked(tmp_path, size, expected):
    release = (
        'variable "on" {}\nresource "helm_release" "r" {\ncount = var.on ? 1 : 0\n'
        f'chart = "hashicorp/consul"\nset {{\nname = "server.replicas"\nvalue = {size}\n}}\n}}\n'
    )
    write(tmp_path, {"main.tf": release})
    if expected:
        assert values(tmp_path, {}) == expected
    else:
        assert inventory(tmp_path).found.problems


def test_a_provider_deploys_nothing(tmp_path):
    providers = (
        'terraform {\nrequired_providers {\nconsul = {\nsource = "hashicorp/consul"\n}\n}\n}\n'
    )
    assert not inventory(write(tmp_path, {"main.tf": providers})).found.problems
    module = 'module "m" {\nsource = "hashicorp/consul/aws"\n}\n'
    assert inventory(write(tmp_path, {"main.tf": providers + module})).found.problems


def test_a_server_that_its_script_does_not_reach_is_reported(tmp_path):
    machine = 'resource "aws_instance" "{0}" {{\nuser_data = file("{0}.sh")\n}}\n'
    files = {
        "main.tf": machine.format("a") + machine.format("b"),
        "a.sh": "#!/bin/sh\netcd --name a\n",
        "b.sh": f"#!/bin/sh\nfi\nconsul agent {FLAGS}\n",
    }
    (problem,) = inventory(write(tmp_path, files)).found.problems
    assert problem.location.file.endswith("b.sh")


def test_the_installed_chart_ignores_the_values_of_another(tmp_path):
    files = {
        "install.sh": "helm install c stable/consul -f v.yaml\n",
        "v.yaml": "server: {replicas: 1, bootstrapExpect: 1}\n",
    }
    assert values(tmp_path, files) == [3, "3"]


def test_an_image_may_extend_another_tag_of_its_repository(tmp_path):
    files = {
        "compose.yaml": compose(f"{{image: me/consul:server, command: agent {FLAGS}}}"),
        "build.sh": "docker build -t me/consul:base a\ndocker build -t me/consul:server b\n",
        "a/Dockerfile": "FROM consul:1.15\n",
        "b/Dockerfile": "FROM me/consul:base\nENV A=1\n",
    }
    assert values(tmp_path, files) == [3, "3"]
    assert not audited(tmp_path)[0].target.cluster.guesses


def test_a_data_directory_is_no_copy_of_the_project(tmp_path, monkeypatch):
    service = "{image: consul, command: agent -server -bootstrap, volumes: ['/a/db:/consul/data']}"
    monkeypatch.chdir(write(tmp_path, {"db/compose.yaml": f"services:\n  c: {service}\n"}))
    assert not audited(".")[0].target.cluster.guesses
