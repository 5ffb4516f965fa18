"""Clusters that Ansible playbooks deploy, and playbooks that must give no verdict."""

import pytest

from tests.support.systems import audited, inventory, write
from tests.tiers.markers import marked

ENVIRONMENT = """ETCD_NAME={{ ansible_hostname }}
ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
ETCD_INITIAL_CLUSTER={% for h in groups.db %}{{ h }}=http://{{ hostvars[h].ansible_eth0.ipv4.address \
}}:2380{{ '' if loop.last else ',' }}{% endfor %}

"""
UNIT = "[Service]\nEnvironmentFile=/etc/default/etcd\nExecStart=/bin/etcd {{ flags | d('') }}\n"
INSTALL = "- template: src=unit.j2 dest=/etc/systemd/system/etcd.service\n"
FORCE = "ETCD_FORCE_NEW_CLUSTER=true"
EDIT = f"- lineinfile: {{path: /etc/default/etcd, line: {FORCE}}}\n"


def role(tasks, **templates):
    return {
        "inventory.yml": "db:\n  hosts: {a: , b: , c: }\n",
        "site.yml": "- hosts: db\n  roles: [r]\n",
        "roles/r/tasks/main.yml": tasks,
        **{f"roles/r/templates/{name}.j2": text for name, text in templates.items()},
    }


def etcd(tasks="", lines=""):
    return role("- template: src=env.j2 dest=/etc/default/etcd\n" + tasks, env=ENVIRONMENT + lines)


def with_unit(flags):
    return etcd(INSTALL) | {"roles/r/templates/unit.j2": UNIT, "host_vars/b": f"flags: {flags}"}


READ = {
    "package": (etcd(), {"force_new_cluster": "false"}),
    "unit": (with_unit("--force-new-cluster"), {"force_new_cluster": "2"}),
    "when": (etcd(EDIT + "  when: inventory_hostname == 'c'"), {"force_new_cluster": "3"}),
    "first run": (etcd(EDIT + "  when: not r.stat.exists"), {"force_new_cluster": "true"}),
    "inventory by content": (etcd() | {"inventory.yml": "", "lab": "[db]\nn[1:3]"}, {}),
    "unrelated role": (
        etcd("- include_role: name=web")
        | {"roles/web/tasks/main.yml": "- copy: content=x dest={{ a }}"},
        {},
    ),
    "run once": (etcd(EDIT + "  run_once: true"), {"force_new_cluster": "1"}),
    "delegated": (etcd(EDIT + "  delegate_to: b"), {"force_new_cluster": "2"}),
    "never": (etcd(EDIT + "  tags: never"), {"force_new_cluster": "false"}),
    "harmless fact": (etcd(lines="{% if ansible_x %}\nETCD_DEBUG=true\n{% endif %}"), {}),
    "version": (
        etcd("- get_url: url=x/{{ etcd_version }} dest=/tmp")
        | {"group_vars/db": "etcd_version: v3.5.1"},
        {"atomic_apply": False},
    ),
    "tmpfs": (etcd("- mount: path=/d fstype=tmpfs", "ETCD_DATA_DIR=/d"), {"ephemeral": "true"}),
    "two playbooks": (etcd() | {"upgrade.yml": "- hosts: a\n  roles: [r]"}, {}),
    "container": (
        role(
            "- docker_container: {name: c, image: consul, command: agent -server -bootstrap -join a}"
        ),
        {"bootstrap_expect": "1"},
    ),
    "directory after an unknown write": (
        role(
            "- shell: echo > $(pick consul)\n- file: path=/etc/consul.d state=directory\n"
            "- copy: {content: bootstrap_expect = 3, dest: /etc/consul.d/a.hcl}\n"
            "- command: consul agent -server -join a -config-dir /etc/consul.d"
        ),
        {"bootstrap_expect": "3"},
    ),
    "supervisord": (
        role(
            "- template: src=p.j2 dest=/etc/supervisor/conf.d/consul.conf",
            p="[program:c]\ncommand = consul agent -server -bootstrap-expect 3 -join a",
        ),
        {"bootstrap_expect": "3"},
    ),
    "started unless running": (
        role(
            "- command: pgrep consul\n  register: r\n"
            "- shell: consul agent -server -bootstrap-expect 3 -join a &\n  when: r.rc != 0"
        ),
        {"bootstrap_expect": "3"},
    ),
    "directory": (
        role(
            "- template: src={{ item }}.j2 dest=/etc/consul.d/{{ item }}.hcl\n  loop: [a, b]",
            a='server = true\ndata_dir = "/d"\nretry_join = {{ groups.db | to_json }}',
            b="bootstrap_expect = {{ groups.db | length - 1 }}",
        ),
        {"bootstrap_expect": "2"},
    ),
    "zookeeper": (
        role(
            "- template: src=zoo.j2 dest=/etc/zookeeper/zoo.cfg\n"
            "- copy: content={{ groups.db.index(inventory_hostname) + 1 }} dest=/d/myid",
            zoo="dataDir=/d\nclientPort=2181\ntickTime=2000\ninitLimit=5\nsyncLimit=2\n"
            "{% for h in groups.db %}\nserver.{{ loop.index }}={{ h }}:2888:3888\n{% endfor %}",
        ),
        {},
    ),
}
UNDECIDED = {
    "condition on a fact": etcd(EDIT + "  when: ansible_os_family == 'Debian'"),
    "condition on a result": etcd(f"- stat: path=/x\n  register: r\n{EDIT}  when: r.stat.exists"),
    "unknown path": etcd("- copy: content=x dest={{ where }}"),
    "unknown loop": etcd(EDIT + "  with_lines: ls"),
    "conditional line": etcd(lines=f"{{% if ansible_x %}}\n{FORCE}\n{{% endif %}}"),
    "conditional flag": with_unit(
        "'--data-dir /d{% if ansible_x %} --force-new-cluster{% endif %}'"
    ),
    "conditional fact": etcd(
        "- set_fact: f=1\n  when: ansible_x\n" + EDIT + "  when: f is defined"
    ),
    "undefined value": etcd(lines="ETCD_FORCE_NEW_CLUSTER={{ force }}"),
    "lookup": etcd(lines="{{ lookup('env', 'HOME') }}"),
    "python attribute": etcd(lines="{{ ''.__class__ }}"),
    "unsupported on one host": etcd(
        lines="{% if inventory_hostname == 'b' %}{% include 'x' %}{% endif %}"
    ),
    "syntax error": etcd(lines="{% if %}"),
    "other module": etcd("- ini_file: path=/etc/default/etcd"),
    "absent role": etcd("- include_role: name=someone.etcd"),
    "absent tasks": etcd("- include_tasks: more.yml"),
    "absent variables": etcd("- include_vars: more.yml"),
    "added host": etcd("- add_host: name=d groups=db"),
    "malformed inventory": etcd() | {"inventory.yml": "[db]\na ansible_host"},
    "no inventory": etcd() | {"inventory.yml": ""},
    "malformed variables": etcd() | {"group_vars/all.yml": "a: [\n"},
    "recursive include": etcd("- include_role: name=r"),
    "recursive variable": etcd(lines="{{ a }}") | {"group_vars/all.yml": "a: '{{ a }}'"},
    "large value": etcd(lines="{% set a = 'x' %}" + "{% set a = a ~ a %}" * 40),
}


@pytest.mark.release
@pytest.mark.parametrize("name", marked(READ, ci=["run once", "harmless fact", "supervisord"]))
def test_parameters(tmp_path, name):
    files, expected = READ[name]
    (prepared,) = audited(write(tmp_path, files))
    assert not prepared.problems and not inventory(tmp_path).found.problems
    assert prepared.checks[0].values.items() >= {"nodes": 3, **expected}.items()


@pytest.mark.release
@pytest.mark.parametrize(
    "name", marked(UNDECIDED, ci=["condition on a fact", "conditional flag", "malformed inventory"])
)
def test_no_verdict(tmp_path, name):
    clusters = audited(write(tmp_path, UNDECIDED[name]))
    assert not any(cluster.checks for cluster in clusters)
    assert any(cluster.problems for cluster in clusters) or inventory(tmp_path).found.problems


def test_a_setting_is_located_in_its_template(tmp_path):
    lines = "{% for n in range(5) %}\n# {{ n }}\n{% endfor %}\n" + FORCE
    (prepared,) = audited(write(tmp_path, etcd(lines=lines)))
    assert str(prepared.checks[0].spec.location("force_new_cluster")).endswith("env.j2:8")


@pytest.mark.ci
def test_each_inventory_is_a_cluster(tmp_path):
    write(tmp_path, etcd() | {"inventories/large/hosts": "[db]\nh[1:5]\n"})
    assert sorted(prepared.checks[0].values["nodes"] for prepared in audited(tmp_path)) == [3, 5]


def test_another_system_of_the_playbook_is_still_reported(tmp_path):
    (problem,) = inventory(write(tmp_path, etcd("- apt: name=zookeeper"))).found.problems
    assert "ZooKeeper" in problem.message


@pytest.mark.ci
def test_a_playbook_can_be_named(tmp_path):
    found = inventory(write(tmp_path, etcd()) / "site.yml").found
    assert len(found.nodes) == 3 and not found.problems
