"""Members that scripts and playbooks install, and the files that need no row beside them."""

import pytest

from tests.support.systems import audited, inventory, write
from tests.systems.etcd.deployments import ENVIRONMENT, IMAGE, command, unusual

VARIABLES = ENVIRONMENT + "ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380\n"
VARIABLES += "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://e1:2380\n"


@pytest.mark.parametrize(
    ("manager", "file", "folder"),
    [("apt-get", "/etc/default/etcd", "/lib"), ("yum", "/etc/etcd/etcd.conf", "/usr/lib")],
)
def test_an_edit_of_the_packaged_unit(tmp_path, manager, file, folder):
    script = f"{manager} install -y etcd\ncat > {file} <<END\n{VARIABLES}END\n"
    edit = f"sed -i 's|bin/etcd|& --force-new-cluster|' {folder}/systemd/system/etcd.service\n"
    (prepared,) = audited(write(tmp_path, {"a.sh": script + edit}))
    assert unusual(prepared) == {"force_new_cluster": "true"}


@pytest.mark.parametrize("client", ["$(which docker)", "/usr/bin/docker.io"])
def test_docker_through_a_variable(tmp_path, client):
    runs = (f"$DOCKER run -d --name e{n} {IMAGE} {command(n)}\n" for n in "123")
    (prepared,) = audited(write(tmp_path, {"a.sh": f"DOCKER={client}\n{''.join(runs)}"}))
    assert unusual(prepared) == {}


def test_a_kubeadm_file_that_a_script_fills_in_has_one_row(tmp_path):
    files = {
        "a.yaml": "apiVersion: kubeadm.k8s.io/v1beta3\nkind: ClusterConfiguration\n"
        "controlPlaneEndpoint: ${ADDRESS}\n",
        "a.sh": "export ADDRESS=lb\nenvsubst < a.yaml > b.yaml\nkubeadm init --config b.yaml\n",
    }
    assert len(audited(write(tmp_path, files))) == 1


def test_unused_settings_of_a_single_container(tmp_path):
    url = "http://e1:2380"
    files = {
        "compose.yaml": f"services:\n  e1:\n    image: {IMAGE}\n    command: {command(1, '1')}\n",
        "etcd/etcd.conf": f"ETCD_INITIAL_ADVERTISE_PEER_URLS={url}\nETCD_INITIAL_CLUSTER=e1={url}\n",
    }
    assert len(audited(write(tmp_path, files))) == 1


@pytest.mark.parametrize(("condition", "reported"), [("wanted", False), ("groups.etcd", True)])
def test_the_template_of_a_disabled_task(tmp_path, condition, reported):
    files = {
        "hosts": "[web]\nw1\n[etcd]\n",
        "site.yml": "- hosts: all\n  vars: {wanted: false}\n  tasks:\n"
        f"  - {{include_tasks: more.yml, when: {condition}}}\n",
        "more.yml": "- template: {src: etcd.conf.j2, dest: /etc/etcd/etcd.conf}\n",
        "etcd.conf.j2": "ETCD_NAME=a\nETCD_INITIAL_CLUSTER={% for a in b %}{{ a }}{% endfor %}\n",
    }
    assert bool(inventory(write(tmp_path, files)).found) == reported


def test_a_private_image_without_settings_is_not_a_single_node(tmp_path):
    (prepared,) = audited(write(tmp_path, {"a.sh": "docker run -d registry.example.com/etcd\n"}))
    assert "start script of the image" in prepared.problems[0].message


ROLE = {
    "tasks/main.yml": "- template: {src: etcd.conf.j2, dest: /etc/etcd/etcd.conf}\n",
    "templates/etcd.conf.j2": "ETCD_NAME={{ inventory_hostname }}\nETCD_FORCE_NEW_CLUSTER={{ force }}\n"
    "ETCD_INITIAL_CLUSTER={% for m in members %}{{ m }}=http://{{ m }}:2380,{% endfor %}\n",
    "defaults/main.yml": "force: true\nmembers: [a, b, c]\n",
}


def test_a_role_whose_defaults_list_the_members(tmp_path):
    (prepared,) = audited(write(tmp_path, ROLE))
    assert unusual(prepared) == {"force_new_cluster": "true"}


@pytest.mark.parametrize(
    "files",
    [
        {"defaults/main.yml": "force: true\nmembers: [a]\n"},
        {"defaults/main.yml": "force: true\nmembers: '{{ play_hosts }}'\n"},
        {"group_vars/etcd.yml": "members: [a, b]\n"},
    ],
)
def test_a_role_whose_defaults_do_not_decide(tmp_path, files):
    assert all(prepared.problems for prepared in audited(write(tmp_path, ROLE | files)))


def test_an_image_that_sets_only_its_data_directory_is_not_a_single_node(tmp_path):
    text = 'FROM alpine\nENTRYPOINT ["etcd", "--data-dir", "/data"]\n'
    assert not audited(write(tmp_path, {"Dockerfile": text}))


def test_a_built_image_whose_launcher_is_not_shell(tmp_path):
    files = {
        "compose.yaml": "services:\n  a: {image: me/etcd-cluster, build: .}\n",
        "Dockerfile": 'FROM alpine\nCOPY a.py /a.py\nCMD ["python3", "/a.py"]\n',
        "a.py": "",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert "may start etcd" in prepared.problems[0].message


PROJECT = {
    **{f"plays/roles/store/{name}": text for name, text in ROLE.items()},
    "hosts": "[etcd]\na\nb\nc\n",
    "site.yml": "- import_playbook: plays/etcd.yml\n",
    "plays/etcd.yml": "- hosts: etcd\n  roles: [store]\n",
    "plays/roles/store/defaults/main.yml": "force: false\nmembers: [a, b, c]\n",
}


def test_the_variables_beside_an_imported_playbook_apply(tmp_path):
    (prepared,) = audited(write(tmp_path, PROJECT | {"plays/group_vars/etcd.yml": "force: true\n"}))
    assert unusual(prepared) == {"force_new_cluster": "true"}


@pytest.mark.parametrize(("play", "rows"), [("", 1), ("- hosts: absent\n  roles: [other]\n", 2)])
def test_a_role_that_no_playbook_names(tmp_path, play, rows):
    files = {
        "plays/roles/other/files/etcd.service": "[Service]\nExecStart=/bin/etcd --config-file /a\n",
        "site.yml": PROJECT["site.yml"] + play,
    }
    assert len(audited(write(tmp_path, PROJECT | files))) == rows


def test_an_unknown_wrapper_in_an_unknown_image(tmp_path):
    text = f"services:\n  a:\n    image: private\n    entrypoint: /bin/wrap /bin/{command(1)}\n"
    (prepared,) = audited(write(tmp_path, {"compose.yaml": text}))
    assert prepared.problems


@pytest.mark.parametrize(("state", "reported"), [("stopped", False), ("started", True)])
def test_a_playbook_that_only_stops_the_service(tmp_path, state, reported):
    text = f"- hosts: all\n  tasks:\n  - systemd:\n      name: etcd\n      state: {state}\n"
    assert bool(inventory(write(tmp_path, {"a.yml": text})).found) == reported


def on_a_machine(script):
    provisioner = 'c.vm.provision "shell", path: "a.sh"'
    return {"Vagrantfile": f'Vagrant.configure("2") {{ |c| {provisioner} }}\n', "a.sh": script}


def test_a_tool_whose_argument_is_named_like_the_server(tmp_path):
    (prepared,) = audited(write(tmp_path, on_a_machine(f"cfssljson -bare etcd\n{command(1)}\n")))
    assert unusual(prepared) == {}


def test_a_wrapper_that_is_named_like_the_server(tmp_path):
    wrapper = f'#!/bin/sh\ndocker run {IMAGE} etcd --force-new-cluster "$@"\n'
    script = f"cat > /opt/etcd <<'END'\n{wrapper}END\n/opt/{command(1)}\n"
    (prepared,) = audited(write(tmp_path, on_a_machine(script)))
    assert unusual(prepared) == {"force_new_cluster": "true"}


def test_the_settings_of_another_image_are_not_run(tmp_path):
    files = {
        "a.sh": "docker run -v ./routes.yml:/routes.yml proxy /routes.yml\n",
        "routes.yml": "routes: |\n  /svc/etcd => /cluster/etcd;\n",
    }
    assert not inventory(write(tmp_path, files)).found


def test_the_hosts_data_directory_is_no_copy_of_a_folder(tmp_path):
    script = f"docker run -v /var/lib/etcd:/var/lib/etcd {IMAGE} {command(1)}\n"
    (prepared,) = audited(write(tmp_path, {"a.sh": script, "etcd/notes.md": "a"}))
    assert not prepared.target.cluster.guesses


def test_a_script_that_installs_one_of_the_members_files(tmp_path):
    files = {f"etcd{n}.conf": VARIABLES.replace('"e1"', f'"e{n}"') for n in "123"}
    files = {
        name: text.replace("S=http://e1", f"S=http://e{name[4]}") for name, text in files.items()
    }
    files["etcd1.conf"] += "ETCD_FORCE_NEW_CLUSTER=true\n"
    files["a.sh"] = "set -a\n. ./etcd3.conf\netcd\n"
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {"force_new_cluster": "1"}


def test_a_script_that_is_run_from_the_root_before_it_changes_folder(tmp_path):
    files = {
        "scripts/set.sh": "EXTRA=--force-new-cluster\n",
        "scripts/a.sh": f"source scripts/set.sh\ncd /opt\n{command(1)} $EXTRA\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == {"force_new_cluster": "true"}


def test_a_manifest_at_a_url_is_reported(tmp_path):
    files = {"a.sh": "kubectl create -f https://example.com/my-etcd-cluster.yaml\n"}
    (problem,) = inventory(write(tmp_path, files)).found.problems
    assert "deploys etcd" in problem.message


@pytest.mark.parametrize(("folder", "problems"), [("etcd", 0), ("other", 1)])
def test_the_call_of_a_terraform_module_that_was_read(tmp_path, folder, problems):
    release = (
        'resource "helm_release" "a" {\n repository = "oci://docker.io/bitnamicharts"\n'
        ' chart = "etcd"\n set {\n  name = "replicaCount"\n  value = 3\n }\n}\n'
    )
    files = {"main.tf": 'module "etcd" {\n source = "./etcd"\n}\n', f"{folder}/main.tf": release}
    found = inventory(write(tmp_path, files)).found
    assert (len(found.nodes), len(found.problems)) == (3, problems)


def test_a_build_in_a_makefile_that_exceeds_the_limits(tmp_path):
    service = f"    image: mine:1\n    command: {command(1, '1')}\n"
    files = {
        "Makefile": "NAME = mine\nimage:\n\tdocker build -t $(NAME):1 -f Dockerfile.mine .\n"
        "again:\n\t./again.sh\n",
        "again.sh": "#!/bin/sh\n./again.sh\n",
        "Dockerfile.mine": f"FROM {IMAGE}\n",
        "compose.yaml": f"services:\n  e1:\n{service}",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert any("is built from" in note for note in prepared.target.cluster.notes)
    assert not prepared.target.cluster.guesses


def test_the_bare_word_etcd_may_be_a_role_of_an_unknown_image(tmp_path):
    files = {"compose.yaml": "services:\n  a: {image: someone/database, command: etcd}\n"}
    (prepared,) = audited(write(tmp_path, files))
    assert "start script" in prepared.problems[0].message


def test_a_program_that_lists_the_flags(tmp_path):
    files = {"run.py": "def flags(peers):\n    return [\n '-initial-cluster',\n peers,\n]\n"}
    (problem,) = inventory(write(tmp_path, files)).found.problems
    assert problem.location.line == 3


def test_an_old_kubeadm_file_with_external_endpoints(tmp_path):
    text = (
        "apiVersion: kubeadm.k8s.io/v1alpha3\nkind: ClusterConfiguration\netcd:\n  endpoints: [a]\n"
    )
    assert not audited(write(tmp_path, {"a.yaml": text}))


@pytest.mark.parametrize("init", ["/usr/bin/systemctl", '["/usr/sbin/init"]'])
def test_containers_that_start_a_unit_are_no_single_node(tmp_path, init):
    files = {
        "compose.yaml": "name: etcd\nservices:\n  a: {build: ., deploy: {replicas: 3}}\n",
        "Dockerfile": f"FROM centos:8\nCOPY etcd.service /etc/systemd/system/\nCMD {init}\n",
        "etcd.service": "[Service]\nExecStart=/usr/bin/etcd\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.problems
    assert prepared.target.cluster.size == 3
