"""Deployments that depend on a host's facts, on registered results or on an uncommitted `.env`."""

import pytest

from splitbrain.configuration.cluster import Cluster
from tests.support.systems import audited, inventory, write
from tests.systems.etcd.deployments import (
    ENVIRONMENT,
    IMAGE,
    command,
    compose,
    listing,
    resource,
    unusual,
)
from tests.tiers.markers import marked

FORCE, FORCED = "ETCD_FORCE_NEW_CLUSTER=true\n", {"force_new_cluster": "true"}
TEMPLATE = """ETCD_NAME={{ inventory_hostname }}
ETCD_INITIAL_CLUSTER={% for h in groups.db %}{{ h }}=http://{{ hostvars[h].ansible_addresses \
| unsupported | first }}:2380{{ '' if loop.last else ',' }}{% endfor %}

"""
WRITE = "- template: src=env.j2 dest=/etc/default/etcd\n"
PROBE = "- command: systemctl is-active etcd\n  register: r\n"
COMMAND = "etcd --listen-peer-urls http://0.0.0.0:2380"
SERVICE = f"services:\n  e:\n    image: {IMAGE}\n    command: {COMMAND}\n"
LOADS = SERVICE + "    env_file: .env\n"
INTERPOLATES = SERVICE + "    environment: [ETCD_INITIAL_CLUSTER=$ETCD_INITIAL_CLUSTER"
INTERPOLATES += ", ETCD_NAME=$ETCD_NAME, 'ETCD_FORCE_NEW_CLUSTER=${ETCD_FORCE_NEW_CLUSTER:-0}']\n"
BESIDE = "- copy: src=c.yml dest=/srv/compose.yml\n- template: src=env.j2 dest=/srv/.env\n"


def role(tasks, lines="", hosts="[db]\na\nb\nc\n", **files):
    return {
        "hosts": hosts,
        "site.yml": "- hosts: db\n  roles: [r]\n",
        "roles/r/tasks/main.yml": tasks,
        "roles/r/templates/env.j2": TEMPLATE + lines,
        **{f"roles/r/{name.replace('_', '/')}.yml": text for name, text in files.items()},
    }


def on(family):
    return f"  when: ansible_facts['os_family'] == '{family}'\n"


READ = {
    "computed addresses": (role(WRITE), {}),
    "one family": (role(WRITE + on("Debian"), FORCE), FORCED),
    "a path for each family": (
        role(
            "- include_vars: '{{ ansible_os_family }}.yml'\n- template: src=env.j2 dest={{ path }}",
            vars_Debian="path: /etc/default/etcd",
            vars_RedHat="path: /etc/etcd/etcd.conf",
        ),
        {},
    ),
    "after a probe": (role(f"{PROBE}{WRITE}  when: r is failed or 'x' in r.stdout", FORCE), FORCED),
    "unfilled addresses": (role(WRITE, hosts="[db]\na ansible_host=<an ip>\n<b>\n<c>"), {}),
    "repeated placeholders": (role(WRITE, hosts="[db]\n" + "HOST ansible_host=x.x.x.x\n" * 3), {}),
    "registered addresses": (
        role(PROBE + WRITE)
        | {"roles/r/templates/env.j2": TEMPLATE.replace("ansible_addresses", "r")},
        {},
    ),
    "trimmed list": (
        role(WRITE, "ETCD_INITIAL_CLUSTER={{ all.rstrip(',') | replace(' ', '') }}\n")
        | {
            "group_vars/db": "all: '{% for h in groups.db %} {{ h }}=http://{{ h ~ x }}:1,{% endfor %}'"
        },
        {},
    ),
    "replaced beside unknown values": (
        role(WRITE + "- replace: path=/etc/default/etcd regexp=^#ETCD replace=ETCD", "#" + FORCE),
        FORCED,
    ),
    "unit beside its configuration files": (
        {
            "etcd.service": "[Service]\nExecStart=/bin/etcd --config-file /etc/etcd.yml\n",
            "conf/one.yml": f"name: e1\ninitial-cluster: {listing()}\n"
            "listen-peer-urls: http://0.0.0.0:2380\n",
        },
        {},
    ),
    "variables as flags": (
        role(
            f"{WRITE}- copy: src=u.yml dest=/etc/systemd/system/etcd.service",
            files_u="[Service]\nEnvironmentFile=/etc/default/etcd\n"
            f"ExecStart=/bin/{COMMAND} --name $ETCD_NAME --initial-cluster $ETCD_INITIAL_CLUSTER\n",
        ),
        {},
    ),
    **{
        task: (role(f"- {task}\n{WRITE}"), {"atomic_apply": False})
        for task in (
            "get_url: url=https://x/etcd-v3.5.1-linux-amd64.tar.gz dest=/tmp",
            "command: rpm -i etcd-3.5.1-1.x86_64.rpm",
            "apt: name=etcd=3.5.1-1",
        )
    },
    "the version of a library": (role(f"- yum: name=python-etcd-0.4.5\n{WRITE}"), {}),
    "templated hosts": (role(WRITE, hosts="db:\n  hosts: {'{{ a }}': , '{{ b }}': , c: }"), {}),
    "inline project": (
        role(
            f"- docker_compose: {{definition: {{services: {{e: {{image: '{IMAGE}',"
            f" command: {COMMAND}, environment:"
            f" ['ETCD_NAME={{{{ inventory_hostname }}}}', 'ETCD_INITIAL_CLUSTER={listing()}']}}}}}}}}",
            hosts="[db]\ne[1:3]",
        )
        | {"roles/r/templates/env.j2": ""},
        {},
    ),
    "env_file on the host": (role(BESIDE, FORCE, files_c=LOADS), FORCED),
    ".env on the host": (role(BESIDE, FORCE, files_c=INTERPOLATES), FORCED),
    "sample of an env_file": ({"compose.yml": LOADS, ".env.example": ENVIRONMENT + FORCE}, FORCED),
    "sample of .env": ({"compose.yml": INTERPOLATES, "example.env": ENVIRONMENT + FORCE}, FORCED),
    "original of a sample": (
        {"compose.yml": LOADS, ".env": ENVIRONMENT, ".env.example": ENVIRONMENT + FORCE},
        {},
    ),
}
UNDECIDED = {
    "families that differ": role(
        WRITE, f"{{% if ansible_pkg_mgr == 'apt' %}}\n{FORCE}{{% endif %}}"
    ),
    "a probe and a variable": role(f"{PROBE}{WRITE}  when: [wanted, r is failed]"),
    "a second write": role(
        f"{PROBE}{WRITE}- copy: content=x dest=/etc/default/etcd\n  when: r is failed", FORCE
    ),
    "a conditional line of .env": role(
        BESIDE, "{% if ansible_x %}\nETCD_FORCE_NEW_CLUSTER=false\n{% endif %}", files_c=LOADS
    ),
    "a blank in the sample": {"compose.yml": LOADS, ".env.example": "ETCD_INITIAL_CLUSTER=\n"},
    "two samples": {"compose.yml": LOADS, ".env.dist": ENVIRONMENT, ".env.sample": ENVIRONMENT},
}


@pytest.mark.release
@pytest.mark.parametrize(
    "name", marked(READ, ci=["after a probe", "the version of a library", ".env on the host"])
)
def test_parameters(tmp_path, name):
    files, expected = READ[name]
    (prepared,) = audited(write(tmp_path, files))
    assert unusual(prepared) == expected and not inventory(tmp_path).found.problems


@pytest.mark.parametrize("name", UNDECIDED)
def test_no_verdict(tmp_path, name):
    clusters = audited(write(tmp_path, UNDECIDED[name]))
    assert any(cluster.problems for cluster in clusters) or inventory(tmp_path).found.problems
    assert name == "two samples" or not any(cluster.checks for cluster in clusters)


@pytest.mark.parametrize(
    ("name", "note"),
    [("one family", "the hosts run Ubuntu or Debian"), ("sample of .env", ".env is a copy of ")],
)
def test_the_assumption_is_printed(tmp_path, name, note):
    _, node = inventory(write(tmp_path, READ[name][0])).found.nodes[0]
    assert note in " ".join(node.workload.notes)


def test_a_sample_is_a_guess(tmp_path):
    _, node = inventory(write(tmp_path, READ["sample of .env"][0])).found.nodes[0]
    assert Cluster((node,)).guesses


def test_a_dynamic_inventory_is_reported_beside_a_static_one(tmp_path):
    files = {"ansible.cfg": "[defaults]\ninventory = aws.yml\n", "aws.yml": "plugin: aws_ec2\n"}
    (problem,) = inventory(write(tmp_path, role(WRITE) | files)).found.problems
    assert "aws.yml lists its hosts" in problem.message


@pytest.mark.parametrize(("flags", "rows"), [("", 1), ("--force-new-cluster", 2)])
def test_a_copy_of_one_start_script(tmp_path, flags, rows):
    files = {f"e{n}.sh": f"docker run --name e{n} {IMAGE} {command(n)} " for n in "123"}
    assert len(audited(write(tmp_path, files | {"z.sh": files["e1.sh"] + flags}))) == rows


def test_a_file_that_is_not_read_has_one_row(tmp_path):
    script = f"c.vm.provision :shell, inline: '{command(1)}'"
    files = {"Vagrantfile": f"eval x\nVagrant.configure('2') do |c|\n{script}\nend\n"}
    assert len(inventory(write(tmp_path, files)).found.problems) == 1


def test_a_bracket_that_is_not_closed_fails(tmp_path):
    script = f"if [ -e /a && -e /b ]; then exec etcd; fi\nexec {command(1)}\n"
    (prepared,) = audited(write(tmp_path, {"a.sh": script}))
    assert unusual(prepared) == {}


@pytest.mark.parametrize(("host", "rows"), [("localhost", 1), ("other", 2)])
def test_an_unused_stock_configuration_file(tmp_path, host, rows):
    stock = f"listen-peer-urls: http://{host}:2380\nadvertise-client-urls: http://{host}:2379\n"
    files = {"a/a.sh": command(1), "b/etcd.conf.yml": stock}
    assert len(audited(write(tmp_path, files))) == rows


@pytest.mark.parametrize(("service", "problems"), [("etcd-ui", 0), ("etcd", 1)])
def test_an_unread_project_that_builds_a_tool(tmp_path, service, problems):
    files = {"compose.yml": f"services:\n  {service}:\n    build: [\n"}
    assert len(inventory(write(tmp_path, files)).found.problems) == problems


BYSTANDERS = {
    "run.sh": "scp a.sh host:\nssh host 'chmod +x a.sh && sudo bash a.sh'\n",
    "notes.sh": "{# runs often; etcd keeps its cursor #}\n",
    ".history/a_1.sh": command(1, "12"),
    "reset.yml": "- hosts: all\n  tasks:\n  - name: Remove etcd.service\n    file:\n"
    "      path: /bin/{{ item }}\n      state: absent\n    loop:\n    - etcd\n",
}


@pytest.mark.parametrize("name", BYSTANDERS)
def test_a_file_that_deploys_no_member_itself(tmp_path, name):
    write(tmp_path, {"a.sh": command(1), name: BYSTANDERS[name]})
    assert len(audited(tmp_path)) == 1 and not inventory(tmp_path).found.problems


def test_a_role_without_hosts_has_one_row(tmp_path):
    files = {
        "templates/env.j2": TEMPLATE,
        "tasks/join.yml": "- shell: etcd --initial-advertise-peer-urls {{ a }}\n",
        "molecule/a/converge.yml": "- hosts: all\n  vars: {etcd_initial_advertise_peer_urls: a}\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.problems and not inventory(tmp_path).found.problems


def test_a_script_with_invalid_syntax_has_one_row(tmp_path):
    files = {"a.sh": f"IP=<your address>\n{command(1)}\n"}
    assert len(inventory(write(tmp_path, files)).found.problems) == 1


@pytest.mark.parametrize("line", ["cd etcd-v3.5.1-linux-amd64", "etcd_version=3.5.1"])
def test_the_release_that_a_script_names(tmp_path, line):
    (prepared,) = audited(write(tmp_path, {"a.sh": f"{line}\n{command(1)}\n"}))
    assert unusual(prepared) == {"atomic_apply": False}


def test_hosts_with_one_unknown_list_have_one_row(tmp_path):
    task = "- copy: {dest: /etc/default/etcd, content: 'ETCD_INITIAL_CLUSTER={{ a }}'}"
    files = {"hosts": "[db]\na\nb\n", "site.yml": f"- hosts: db\n  tasks:\n  {task}\n"}
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.problems


@pytest.mark.parametrize(("domain", "single"), [("peers", True), ("example.org", False)])
def test_one_pod_that_discovers_its_peers(tmp_path, domain, single):
    pod = (
        f"{{containers: [{{name: e, image: '{IMAGE}', command: [etcd, -discovery-srv={domain}]}}]}}"
    )
    spec = f"replicas: 1, serviceName: peers, template: {{spec: {pod}}}"
    (prepared,) = audited(write(tmp_path, resource("apps", spec, "StatefulSet")))
    assert bool(prepared.checks[0].spec.single) == single


def test_a_sample_that_cannot_decide_is_not_used(tmp_path):
    files = compose(environment=["ETCD_LOG_LEVEL=$LEVEL"]) | {".env.example": "LEVEL=info\n"}
    nodes = (node for _, node in inventory(write(tmp_path, files)).found.nodes)
    assert not Cluster(tuple(nodes)).guesses


def test_a_family_whose_tasks_are_absent_leaves_a_guess(tmp_path):
    files = role(f"{WRITE}- include_tasks: absent.yml\n{on('RedHat')}")
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.target.cluster.guesses
