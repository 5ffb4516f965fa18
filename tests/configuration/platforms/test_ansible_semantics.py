"""Each task writes the expected text, both in splitbrain and in ansible-playbook."""

import json
import os
import shutil
import subprocess
import sys

import pytest

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.discovery.assembly import Assembler
from splitbrain.configuration.platforms.ansible.inventory import inventories
from splitbrain.configuration.platforms.ansible.playbook import Run
from splitbrain.configuration.platforms.ansible.project import Project
from splitbrain.configuration.platforms.ansible.values import Budget
from splitbrain.configuration.workspace import Workspace
from tests.support.systems import write

LAYERS = "defaults inventory all parent child host hostfile play file role included fact parameter"
TEMPLATES = {
    "{% set b = [1] %}{% set _ = b.insert(0, 2) %}{{ b }}": "[2, 1]",
    r"{{ escaped }} {{ 'ab' | regex_replace('(a)', '\\1\\1') }}": "a=ab aab",
    "{{ 'id' in hostvars.x }} {{ 'only' not in hostvars.x }}": ("True True"),
    "{% for n in 'ab' %}{{ loop.revindex0 ~ loop.nextitem | d(loop.previtem) }}{% endfor %}.": "1b0a.",
    "{{ '{1}{0}{a}'.format(1, 2, a=3) }} {{ query('inventory_hostnames', 'child:!n09') }}": (
        "213 ['n08', 'n10']"
    ),
    "{{ lookup('inventory_hostnames', 'child') }}": "n08,n09,n10",
    "{% macro m(a, b=2) %}{{ a + b }}{% endmacro %}{{ m(1) }} {{ m(1, b=3) }}": "3 4",
    "{% set j = joiner('-') %}{% for n in 'ab' %}{{ j() }}{{ n }}{% endfor %}.": "a-b.",
    "{{ lookup('env', 'NOT_SET') | d('x', true) }} {{ '{}:{}'.format('a', 1) }}": "x a:1",
    "{{ 1.5 | round(0, 'floor') | int }} {{ 'n12' | regex_search('[0-9]+') }}": "1 12",
    "{{ " + " }} {{ ".join(f"v_{name}" for name in LAYERS.split()) + " }}": LAYERS,
    "{{ groups.parent | join(',') }} {{ group_names }}": "x,n08,n09,n10 ['child', 'parent']",
    "{{ ansible_play_hosts }} {{ groups['child'].index(inventory_hostname) + 1 }}": "['n09'] 2",
    "{{ hostvars.x.id + 1 }} {{ hostvars.x.flag is string }} {{ hostvars.x.flag | bool }}": (
        "8 True False"
    ),
    "{{ hostvars.x.only is defined }} {{ nothing.a.b | default('d') }}": "False d",
    "{{ groups.child | map('extract', hostvars, 'url') | last }}": "http://n10",
    "{{ groups.child | map('regex_replace', '$', ':1') | list | to_json }}": (
        '["n08:1", "n09:1", "n10:1"]'
    ),
    "{{ [1, 2] | product(['a']) | map('join', ':') | join(',') }}": "1:a,2:a",
    "{{ (groups.child | length / 2 + 1) | int }} {{ 7 // 2 }} {{ '%02d' | format(3) }}": "2 3 03",
    "{% for h in groups.child if h!='n09' %}{{ loop.index }}{{ ',' if not loop.last }}{% endfor %}.": (
        "1,2."
    ),
    "{% set a = [] %}{% for n in range(2) %}{% set _ = a.append(n) %}{% endfor %}{{ a }}": "[0, 1]",
    "{% set a = 1 %}{% for n in [2] %}{% set a = n %}{% endfor %}{{ a }}": "1",
    "{% set s = namespace(a=1) %}{% for n in [2] %}{% set s.a = n %}{% endfor %}{{ s.a }}": "2",
    "{% if 0 %}\na\n{% elif 1 %}\nb {%- else %}c{% endif %}\n!": "b!",
    "{{ [{'a': 1}, {'a': 2}] | selectattr('a', 'gt', 1) | map(attribute='a') | first }}": "2",
    "{% for k, v in ({'a': 1} | combine({'b': 2})).items() %}{{ k ~ v }}{% endfor %}.": "a1b2.",
    "{{ '3.10' is version('3.9', '>=') }} {{ 'a.b.c'.split('.')[1:] }} {{ '' or 'x' }}": (
        "True ['b', 'c'] x"
    ),
    "{{ '' | default('e', true) }} {{ true | ternary('y', 'n') }} {{ total }}": "e y [1, 2]",
}
EDITS = """
- copy: {content: "a=1\\na=2\\nb=1\\nc=1", dest: "{{ out }}/edited"}
- lineinfile: path={{ out }}/edited regexp="^a=" line="a=3"
- lineinfile: {path: "{{ out }}/edited", line: d=1, insertbefore: ^b}
- lineinfile: {path: "{{ out }}/edited", regexp: ^c, state: absent}
- lineinfile: {path: "{{ out }}/edited", regexp: "^b=(.)", line: 'b=\\g<1>0', backrefs: yes}
- replace: {path: "{{ out }}/edited", regexp: =1$, replace: =4}
  notify: last
- blockinfile: {path: "{{ out }}/edited", block: "{{ item }}", marker: "#{mark}"}
  with_items: [[old, new], skipped]
  when: item != 'skipped'
"""
EXPECTED = {
    "rendered": "\n".join(TEMPLATES.values()) + "\n",
    "edited": "a=4\na=3\nd=4\nb=10\n#BEGIN\nnew\n#END\nhandler\n",
}


def layer(name, form="v_{}: {}\n"):
    """Sets its own variable and those of all layers that should override it."""
    names = LAYERS.split()
    return "".join(form.format(other, name) for other in names[names.index(name) :])


def project(folder):
    inline = "v_{}: {}, "
    return write(
        folder,
        {
            "hosts": "[child]\nn[08:10]\nn09 "
            + layer("host", "v_{}={} ")
            + "\n[parent]\nx id=7 flag=false\n[parent:children]\nchild\n[child:vars]\n"
            + layer("inventory", "v_{}={}\n"),
            "group_vars/all/a.yml": layer("all") + f"out: {json.dumps(str(folder))}\n",
            "group_vars/parent": layer("parent") + "url: http://{{ inventory_hostname }}",
            "group_vars/child.yml": layer("child"),
            "host_vars/n09.yml": layer("hostfile"),
            "vars/more.yml": layer("file")
            + "only: 1\nescaped: >-\n  "
            + r"{{ 'ab' | regex_replace('^(a)', '\1=\1') }}",
            "site.yml": "- hosts: child[1:]:!n10\n  gather_facts: no\n  vars_files: [more.yml]\n"
            f"  vars: {{{layer('play', inline)}}}\n  roles: [{{role: r, v_parameter: parameter}}]",
            "roles/r/defaults/main.yml": layer("defaults"),
            "roles/r/vars/main.yml": layer("role"),
            "roles/r/vars/extra.yml": layer("included"),
            "roles/r/handlers/main.yml": "- name: last\n  shell: echo handler>>edited chdir={{ out }}",
            "roles/r/tasks/main.yml": f"- set_fact: {{{layer('fact', inline)}}}\n"
            "- include_vars: extra.yml\n- include_tasks: edits.yml\n"
            "- set_fact: {total: '{{ total | d([]) + [item] }}'}\n  loop: [1, 2]\n"
            "- ansible.builtin.template: src=t.j2 dest={{ out }}/rendered",
            "roles/r/tasks/edits.yml": EDITS,
            "roles/r/templates/t.j2": "\n".join(TEMPLATES) + "\n",
        },
    )


def test_splitbrain_writes_the_expected_files(tmp_path):
    workspace, playbook = Workspace(project(tmp_path)), tmp_path / "site.yml"
    files = Project(workspace, Place(str(playbook), 1), Budget())
    run = Run(files, *inventories(files), Assembler((), workspace).programs)
    run.playbook(playbook)
    assert not run.problems
    for name, text in EXPECTED.items():
        assert run.hosts["n09"].state.files.read(str(tmp_path / name)).text == text


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("ansible-playbook"), reason="needs Ansible")
def test_ansible_writes_the_expected_files(tmp_path):
    environ = {
        "ANSIBLE_PYTHON_INTERPRETER": sys.executable,
        "HOME": str(tmp_path),
        "LC_ALL": "C.UTF-8",
    }
    command = "ansible-playbook", "--connection=local", "--inventory=hosts", "site.yml"
    subprocess.run(command, cwd=project(tmp_path), env=os.environ | environ, input=b"", check=True)
    for name, text in EXPECTED.items():
        assert (tmp_path / name).read_text() == text
