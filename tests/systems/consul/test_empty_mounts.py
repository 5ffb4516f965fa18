"""Directories of settings that Docker creates."""

import pytest

from tests.support.systems import audited, write

COMMAND = "agent -server -bootstrap-expect=3 -retry-join=c1"


def project(source, command=COMMAND, more="", volume=""):
    services = "".join(
        f"  c{n}:\n    image: consul\n    command: {command}\n"
        f"    volumes: ['{source}{n}:/consul/config']\n"
        for n in (1, 2, 3)
    )
    volumes = "".join(f"  v{n}: {{{volume}}}\n" for n in (1, 2, 3))
    return {"compose.yaml": f"services:\n{services}{more}volumes:\n{volumes}"}


@pytest.mark.parametrize("source", ["./nodes/conf", "v"])
def test_a_new_directory_is_empty(tmp_path, source):
    files = project(source) | {"up.sh": "mkdir -p nodes/conf1\n", ".gitignore": "data/\n"}
    files["consul-template.hcl"] = 'template { source = "/etc/conf/a.ctmpl" }'
    (cluster,) = audited(write(tmp_path, files))
    assert cluster.checks[0].values.items() >= {"nodes": 3, "bootstrap_expect": "3"}.items()
    assert "added by hand" in " ".join(cluster.target.cluster.servers[0].workload.notes)


@pytest.mark.parametrize(
    "files",
    [
        project("/srv/conf", command="agent -server -retry-join=c1"),
        project("/srv/conf", command="agent -server -bootstrap-expect=5 -retry-join=c1"),
        project("./conf", command="agent -server"),
        project("./conf") | {"README.md": "Put Consul's settings into `conf1/`."},
        project("./conf") | {"up.sh": "for n in 1 2 3; do render-consul -o conf$n; done"},
        project("./nodes/conf", more="  init: {image: alpine, volumes: ['./nodes:/out']}\n"),
        project("v", more="  init: {image: alpine, volumes: ['v1:/out']}\n"),
        project("v", volume="external: true"),
        project("v") | {"up.sh": "docker cp a.hcl c1:/consul/config"},
        project("v") | {"up.sh": "render | docker compose exec c1 tee /consul/config/a.hcl"},
        project("v") | {"seed.yaml": "services:\n  s:\n    volumes:\n    - v1:/out  \n#consul"},
        project("v", more="  init: {image: alpine, volumes_from: [c1]}\n"),
        project("./conf", more="  init: {image: alpine, volumes: ['./conf1/a.hcl:/out']}\n"),
        project("./conf") | {".gitmodules": '[submodule "a"]\n\tpath = conf1\n'},
        project("./conf") | {"render.py": "save(os.path.join('conf1', 'a.json'))"},
        project("./conf") | {"up.sh": "tar xzf conf.tgz"},
        {"a/compose.yaml": project("./conf")["compose.yaml"], "b/up.sh": "render -o a/conf1"},
        {
            "compose.yaml": project("v")["compose.yaml"].replace("image: consul", "build: ."),
            "Dockerfile": "FROM consul\nRUN echo 'bootstrap = true' > /consul/config/a.hcl",
        },
    ],
)
def test_a_directory_that_something_may_fill_is_unknown(tmp_path, files):
    (cluster,) = audited(write(tmp_path, files))
    assert cluster.problems and not cluster.checks


@pytest.mark.parametrize(
    "files",
    [
        project("/srv/conf"),
        project("~/conf"),
        project("${BASE}/conf"),
        project("./nodes/conf") | {".gitignore": "nodes/\n"},
        project("./conf") | {".gitignore": "*.hcl\n"},
        {"up.sh": f"docker run --net host -v /srv/conf:/consul/config consul {COMMAND}"},
    ],
)
def test_a_directory_that_only_the_host_has_is_a_guess(tmp_path, files):
    (cluster,) = audited(write(tmp_path, files))
    assert cluster.checks[0].values.items() >= {"nodes": 3, "bootstrap_expect": "3"}.items()
    assert "/consul/config has no deciding setting" in cluster.target.cluster.doubt


@pytest.mark.parametrize("created", [True, False])
def test_a_directory_that_a_playbook_creates_beside_the_main_file_is_a_guess(tmp_path, created):
    unit = "[Service]\\nExecStart=/bin/consul agent -config-file /a.hcl -config-dir /more"
    tasks = [
        f'copy: {{content: "{unit}", dest: /etc/systemd/system/consul.service}}',
        "copy: {src: a.hcl, dest: /a.hcl}",
        *["file: {path: /more, state: directory}"] * created,
    ]
    files = {
        "site.yml": "- hosts: all\n  tasks:\n" + "".join(f"  - {task}\n" for task in tasks),
        "hosts": "[consul]\na\nb\nc\n",
        "a.hcl": 'server = true\nbootstrap_expect = 3\nretry_join = ["a"]',
    }
    clusters = audited(write(tmp_path, files))
    assert any(cluster.problems for cluster in clusters) != created
    assert not created or "puts settings into /more" in clusters[0].target.cluster.doubt


def test_a_file_that_a_script_only_touches_may_be_filled_by_hand(tmp_path):
    script = f"touch /etc/consul.d/a.hcl\nconsul {COMMAND} -config-dir /etc/consul.d"
    (cluster,) = audited(write(tmp_path, {"up.sh": script}))
    assert cluster.checks and cluster.target.cluster.guesses
    (cluster,) = audited(write(tmp_path, {"up.sh": script.replace(COMMAND, "agent")}))
    assert cluster.problems


def test_bitnami_writes_its_template_into_a_new_directory(tmp_path):
    service = "{image: bitnami/consul, volumes: ['./conf.d:/opt/bitnami/consul/conf']}"
    (cluster,) = audited(write(tmp_path, {"compose.yaml": f"services:\n  a: {service}"}))
    assert cluster.checks[0].spec.single


@pytest.mark.parametrize("variables", ["", "CONSUL_LOCAL_CONFIG=x"])
def test_agents_that_share_a_volume_write_nothing_into_it(tmp_path, variables):
    common = "image: consul, volumes: ['v:/consul']"
    text = (
        f"services:\n  c1: {{{common}, scale: 3, command: {COMMAND}}}\n"
        f"  b: {{{common}, command: agent -join c1, environment: [{variables}]}}\nvolumes: {{v: }}"
    )
    clusters = audited(write(tmp_path, {"compose.yaml": text}))
    assert any(cluster.problems for cluster in clusters) == bool(variables)


def test_an_empty_file_is_skipped(tmp_path):
    (cluster,) = audited(write(tmp_path, project("./conf") | {"conf1/a.json": ""}))
    assert cluster.checks[0].values["nodes"] == 3


@pytest.mark.parametrize(
    ("flags", "more", "checked"),
    [
        (f"{COMMAND} -config-dir=/etc/consul.d", {}, True),
        (f"{COMMAND} -config-dir=/etc/consul.d -config-file=/etc/a.hcl", {}, False),
        ("agent -server -retry-join=c1 -config-dir=/etc/consul.d", {}, False),
        (
            f"{COMMAND} -config-dir=/etc/consul.d",
            {"b/c/server.hcl": "server = true\nbootstrap_expect = 5"},
            False,
        ),
    ],
)
def test_an_absent_directory_of_a_unit_that_bootstraps_is_a_guess(tmp_path, flags, more, checked):
    files = {"consul.service": f"[Service]\nExecStart=/bin/consul {flags}\n"} | more
    first, *_ = audited(write(tmp_path, files))
    assert bool(first.checks) == checked
    assert not checked or "/etc/consul.d has no deciding setting" in first.target.cluster.doubt
