"""A playbook takes no inventory from the projects beside its own."""

import pytest

from tests.support.systems import audited, inventory, write

PLAY = {
    "own/site.yml": "- hosts: all\n  tasks: [{template: src=env.j2 dest=/etc/default/etcd}]\n",
    "own/env.j2": "ETCD_NAME={{ inventory_hostname }}\nETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380\n"
    "ETCD_INITIAL_CLUSTER={% for h in groups.all %}{{ h }}=http://{{ h }}:2380"
    "{{ ',' if not loop.last }}{% endfor %}\n",
    "devops/servers": "[db]\nn[1:3]\n",
}


@pytest.mark.parametrize(
    ("marks", "used"),
    [
        ((), False),
        (("ansible.cfg",), True),
        ((".git/HEAD",), True),
        ((".git/HEAD", "own/.git"), False),
    ],
)
def test_an_inventory_outside_the_named_folder(tmp_path, monkeypatch, marks, used):
    monkeypatch.chdir(write(tmp_path, PLAY | dict.fromkeys(marks, "")))
    sizes = [len(row.target.cluster.servers) for row in audited("own") if not row.problems]
    assert sizes == [3] * used


def test_a_binary_file_is_no_inventory(tmp_path):
    write(tmp_path, PLAY)
    (tmp_path / "devops/tool.jar").write_bytes(b"PK\0\0\xbd\xff\xbd")
    assert not inventory(tmp_path).found.problems


def test_a_start_script_that_no_task_runs_leaves_no_verdict(tmp_path):
    tasks = "[{template: src=env.j2 dest=/etc/default/etcd}, {copy: src=up.sh dest=/opt/up.sh}]"
    files = {
        "own/site.yml": f"- hosts: all\n  tasks: {tasks}\n",
        "own/up.sh": "#!/bin/sh\netcd --force-new-cluster\n",
    }
    (row,) = audited(write(tmp_path, PLAY | files))
    assert "no task or unit runs this script" in row.problems[0].message


@pytest.mark.parametrize(
    ("content", "skipped"),
    [(b"etcd", True), (b"etcd and kafka", False), (b"etcd\0\xbd\xff", False)],
)
def test_an_unused_role_is_skipped_only_if_it_shows_no_other_system(tmp_path, content, skipped):
    files = {
        "own/site.yml": PLAY["own/site.yml"] + "  roles: [used]\n",
        "own/roles/used/tasks/main.yml": "- debug: msg=a\n",
        "own/roles/old/files/data": "",
    }
    folder = write(tmp_path, PLAY | files)
    (folder / "own/roles/old/files/data").write_bytes(content)
    assert ("no playbook uses this role" in str(inventory(folder).skipped)) == skipped
