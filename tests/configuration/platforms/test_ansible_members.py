"""Ways in which a playbook computes its list of members, and steps that leave the list alone."""

import pytest

from splitbrain.configuration.settings import Guess
from tests.support.systems import audited, inventory, write
from tests.tiers.markers import marked

ADDRESS = "hostvars[h].ansible_eth0.ipv4.address"
TEMPLATE = "- template: src=env.j2 dest=/etc/default/etcd\n"
APPEND = (
    "- set_fact:\n    l: \"{{ l | d([]) + ['n' ~ item[-1] ~ '=http://n' ~ item ~ ':2380'] }}\"\n"
)
STAT = "- stat: path=/data\n  register: r\n"


def each(entry, hosts="groups.db"):
    return f"{{% for h in {hosts} %}}{{{{ {entry} }}}}{{{{ ',' if loop.revindex0 }}}}{{% endfor %}}"


LISTED = each("h ~ '=http://' ~ h ~ ':2380'")


def project(before="", listed=LISTED, after="", lines=""):
    return {
        "hosts": "[db]\nn[1:3] member=true\n",
        "site.yml": "- hosts: db\n  roles: [r]\n",
        "roles/r/tasks/main.yml": before + TEMPLATE + after,
        "roles/r/templates/env.j2": "ETCD_NAME={{ inventory_hostname }}\n"
        f"ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380\nETCD_INITIAL_CLUSTER={listed}\n\n{lines}",
    }


def branches(first, second):
    return project(
        STAT, lines=f"{{% if r.stat.exists %}}\n{first}\n{{% else %}}\n{second}\n{{% endif %}}"
    )


def with_role(command):
    tasks = {"roles/scylla/tasks/main.yml": f"- command: {command}"}
    return project(after="- include_role: name=scylla\n") | tasks


READ = {
    "percent": project(listed=each(f"'%s=http://%s:2380' % (h, {ADDRESS})")),
    "fields": project(listed=each(f"'{{0}}=http://{{1}}:2380'.format(h, {ADDRESS})")),
    "unknown lookup": project(listed=each("h ~ '=http://' ~ lookup('dig', h) ~ ':2380'")),
    "has a variable": project(
        listed=LISTED.replace("groups.db", "groups.all if 'member' in hostvars[h]")
    ),
    "sequence": project(APPEND + "  with_sequence: start=1 end=3\n", "{{ l | join(',') }}"),
    "pattern": project(APPEND + "  with_inventory_hostnames: db\n", "{{ l | join(',') }}"),
    "output": project(f"- shell: echo {LISTED}\n  register: r\n", "{{ r.stdout }}"),
    "results": project(
        "- set_fact: m={{ item }}=http://{{ item }}:2380\n  loop: '{{ groups.db }}'\n  register: r\n",
        "{{ r.results | map(attribute='ansible_facts.m') | join(',') }}",
    ),
    "either state": branches(*(f"ETCD_INITIAL_CLUSTER_STATE={s}" for s in ("existing", "new"))),
    "join": project(
        after="- command: kubeadm token create --print-join-command\n  register: j\n"
        "- shell: '{{ j.stdout }}'\n"
    ),
    "tools": project(after="- shell: /usr/local/bin/cfssl version; python3 -m pip install a\n"),
    "platform": project("- include_vars: '{{ ansible_lsb.id }}.yml'\n", "{{ listed }}")
    | {"roles/r/vars/main.yml": f'listed: "{LISTED}"', "roles/r/vars/Ubuntu.yml": "a: 1"},
    "placeholder addresses": project(
        listed=each("h ~ '=http://' ~ hostvars[h].ansible_host ~ ':2380'")
    )
    | {
        "hosts": "db:\n  hosts:\n"
        + "".join(f"    n{n}: {{ansible_host: your-ip}}\n" for n in "123")
    },
    "folder of tasks": project("- include_tasks: 'os/{{ ansible_lsb.id }}'\n")
    | {"roles/r/tasks/os/a.yml": "- ping:", "roles/r/tasks/os/old/b.yml": "- ping:"},
    "template of an inventory": project() | {"hosts.template.yml": "all:\n  hosts:\n    <a b>:"},
    "tool of another role": with_role("/usr/sbin/scylla_io_setup --smp 4"),
    "package repository": project(
        after="- shell: curl https://packagecloud.io/a/bash.deb.sh | bash"
    ),
    "unused example": project() | {"examples/hosts.ha": "[db]\nn[1:5]"},
    "conditional binary": project(STAT + "- copy: content=a dest=/bin/a\n  when: r.stat.exists\n"),
}
UNDECIDED = {
    "either value": branches("ETCD_FORCE_NEW_CLUSTER=true", "ETCD_FORCE_NEW_CLUSTER=false"),
    "either setting": branches("ETCD_DEBUG=true", "ETCD_FORCE_NEW_CLUSTER=true"),
    "output of a list": project(
        f"- shell: test -f /a && echo {LISTED}\n  register: r\n", "{{ r.stdout }}"
    ),
    "conditional output": project(
        f"- shell: echo {LISTED}\n  register: r\n  when: ansible_x\n", "{{ r.stdout }}"
    ),
    "script of another role": with_role("/opt/scylla_setup.sh /etc/default/etcd"),
    "sketch of an inventory": project() | {"hosts": "[db]\nn1\n...\nnN\n"},
    "sketch in one line": project() | {"hosts": "[db]\nn1\nn2...nN\n"},
    "tool names the file": project(after="- shell: /opt/openssl rand -out /etc/default/etcd 9\n"),
}


def guesses(prepared):
    return [note for note in prepared.target.cluster.notes if isinstance(note, Guess)]


@pytest.mark.release
@pytest.mark.parametrize(
    "name", marked(READ, ci=["tools", "folder of tasks", "package repository"])
)
def test_three_members(tmp_path, name):
    (prepared,) = audited(write(tmp_path, READ[name]))
    assert not (prepared.problems or inventory(tmp_path).found.problems or guesses(prepared))
    assert prepared.checks[0].values["nodes"] == 3


@pytest.mark.ci
@pytest.mark.parametrize("name", UNDECIDED)
def test_no_verdict(tmp_path, name):
    clusters = audited(write(tmp_path, UNDECIDED[name]))
    assert not any(cluster.checks for cluster in clusters)
    assert clusters or inventory(tmp_path).found.problems


def test_conditional_settings_stay_a_guess(tmp_path):
    (prepared,) = audited(write(tmp_path, project(STAT, after="  when: r.stat.exists\n")))
    assert guesses(prepared)


UNIT = "[Service]\\nEnvironmentFile=/etc/default/etcd\\nExecStart=/bin/etcd"


@pytest.mark.ci
@pytest.mark.parametrize(("before", "guessed"), [("", False), ("- apt: name=etcd\n", True)])
def test_a_server_that_is_installed_only_under_a_condition(tmp_path, before, guessed):
    files = project(after=f'- copy: {{content: "{UNIT}", dest: /etc/systemd/system/etcd.service}}')
    tasks = "roles/r/tasks/"
    files[tasks + "install.yml"] = files[tasks + "main.yml"]
    files[tasks + "main.yml"] = before + STAT + "- {import_tasks: install.yml, when: r.stat.exists}"
    (prepared,) = audited(write(tmp_path, files))
    assert not prepared.problems and bool(guesses(prepared)) == guessed
