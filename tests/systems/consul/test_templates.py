"""Settings that no deployment renders or provides."""

from textwrap import indent

import pytest

from tests.support.systems import audited, inventory, write

ROLE = """{
  "retry_join": [{% for h in hosts %}"{{ h["ip"] }}"{% if not loop.last %},{% endif %}{% endfor %}],
{% if tag == "a" %}
  "server": true, "bootstrap_expect": 3
{% else %}
  "server": false
{% endif %}
}"""
SERVER = "server = true\nbootstrap_expect = 3\n"
SCAFFOLD = {
    "r/tests/inventory": "localhost",
    "r/tests/test.yml": "- hosts: localhost\n  roles: [r]",
    "r/tasks/main.yml": "- template: src=c.json.j2 dest=/etc/consul.d/c.json",
}
SECRETS = {
    "hosts": "[g]\nn[1:3]",
    "p.yml": "- hosts: g\n  tasks:\n  - include_vars: secrets.yml\n"
    "  - template: src=c.j2 dest=/etc/consul.d/c.hcl",
    "c.j2": SERVER,
}
MANIFEST = """{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "c"},
"spec": {"replicas": 3, "template": {"spec": {"volumes": [{"name": "v", "configMap": {"name": "m"}}],
"containers": [{"name": "c", "image": "consul", "args": ["agent", "-config-file=/m/a.hcl"],
"volumeMounts": [{"name": "v", "mountPath": "/m"}]}]}}}}"""


@pytest.mark.parametrize(
    "files",
    [
        {"consul.json.j2": ROLE},
        {
            "consul.json.tmpl": ROLE.replace('"{{ h["ip"] }}"', "{{ '\"' }}{{ h }}").replace(
                "}],", '}"b"],'
            )
        },
        {"r/templates/c.json.j2": ROLE} | SCAFFOLD,
        {"consul.hcl.erb": SERVER + "<% if @ui %>\nui = true\n<% end %>\n"},
        {"consul.hcl.tpl": "%{ if is_server }\n" + SERVER + "%{ endif }\n"},
        SECRETS,
        {"consul.hcl": SERVER + 'log_file = "%{x}"'},
        SECRETS
        | {
            "p.yml": "---\n" + indent(SECRETS["p.yml"], "  "),
            "c.j2": "{{ a }}",
            "group_vars/g": f"a: {SERVER!r}".replace("'", '"'),
        },
        {"up.sh": f"apt install consul\necho '{SERVER}' >> /etc/consul.d/consul.hcl"},
    ],
)
def test_three_servers(tmp_path, files):
    (cluster,) = audited(write(tmp_path, files))
    assert not inventory(tmp_path).found.problems
    assert cluster.checks[0].values.items() >= {"nodes": 3, "bootstrap_expect": "3"}.items()


def test_an_absent_config_map_is_not_guessed_from_a_file_beside_it(tmp_path):
    found = audited(write(tmp_path, {"set.yaml": MANIFEST, "a.hcl": SERVER}))
    (pods,) = (cluster for cluster in found if cluster.target.cluster.servers[0].process)
    assert not pods.checks and "ConfigMap" in pods.problems[0].message


@pytest.mark.parametrize(
    "text",
    [
        "server = true\nbootstrap_expect = {{ n }}",
        "server = true\nbootstrap_expect = {% if a %}1{% else %}3{% endif %}",
        "server = true\n{% if a %}\nbootstrap = true\n{% else %}\nbootstrap_expect = 3\n{% endif %}",
        SERVER + "{% if a %}leave_on_terminate = true{% endif %}",
        SERVER + "{% include 'more' %}",
        SERVER + "{{ more }}",
    ],
)
def test_a_deciding_tag_gives_no_verdict(tmp_path, text):
    clusters = audited(write(tmp_path, {"consul.hcl.j2": text}))
    assert all(cluster.problems for cluster in clusters)
    assert clusters or inventory(tmp_path).found.problems


def test_values_without_servers_are_no_problem(tmp_path):
    write(tmp_path, {"values-consul.yaml": "global: {name: consul, enabled: false}"})
    assert not (audited(tmp_path) or inventory(tmp_path).found.problems)


def test_an_unused_copy_of_a_deployed_file_has_no_row(tmp_path):
    command = "agent -server -bootstrap -node a"
    files = {"compose.yaml": f"services:\n  a: {{image: consul, command: {command}}}"}
    copy = 'server = true\nbootstrap = true\nnode_name = "a"\nbind_addr = "0.0.0.0"'
    assert len(audited(write(tmp_path, files | {"old/a.hcl": copy}))) == 1


@pytest.mark.parametrize("expect", [1, 3])
def test_a_tag_that_prints_the_role_stands_for_a_server(tmp_path, expect):
    text = f"server = {{{{ is_server | lower }}}}\nbootstrap_expect = {expect}\n"
    (cluster,) = audited(write(tmp_path, {"consul.hcl.j2": text}))
    assert cluster.checks[0].values["nodes"] == expect
    assert ("only one server" in cluster.target.cluster.doubt) == (expect == 1)


def test_to_json_quotes_a_constant_of_the_role(tmp_path):
    text = '{"server": true, "bootstrap_expect": 3, "datacenter": {{ dc | to_json }}}'
    files = {"r/templates/consul.json.j2": text, "r/defaults/main.yml": "dc: dc7"}
    (cluster,) = audited(write(tmp_path, files))
    assert cluster.target.cluster.name == "dc7"


def test_a_template_of_dnsmasq_is_not_an_agents(tmp_path):
    text = "server=/consul/127.0.0.1#8600\nserver={{ upstream }}\nno-resolv\n"
    assert not inventory(write(tmp_path, {"dnsmasq.conf.j2": text})).found.problems


@pytest.mark.parametrize("key", ["Image", "storeImageName"])
def test_a_chart_names_its_image_under_any_such_key(tmp_path, key):
    write(tmp_path, {"c/Chart.yaml": "name: edge", "c/values.yaml": f'{key}: "consul"'})
    (problem,) = inventory(tmp_path).found.problems
    assert problem.rule == "input/chart"
