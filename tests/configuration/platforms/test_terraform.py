"""Helm releases and local files in Terraform configurations."""

import pytest

from tests.support.systems import audited, inventory, write

AGENT = "consul agent -server -data-dir /d -retry-join 10.0.0.1"
FILES = {
    "s.part": "ui = true",
    "b.tf.json": '{"terraform": {}}',
    "v.yaml": "server:\n  replicas: 5\n",
    "v.tpl": "server:\n  replicas: ${n}\n",
}
SIZE = 'name = "server.replicas"\nvalue'


def release(body):
    return f"""variable "open" {{}}
resource "helm_release" "a" {{
  repository = "https://helm.releases.hashicorp.com"
  chart = "consul"
  {body}
}}
"""


def machines(step, file):
    return f"""resource "local_file" "f" {{
  {file}
}}
resource "aws_instance" "a" {{
  count = 3
  {step}
}}
"""


def copied(source):
    return f"""provisioner "file" {{
source = {source}
destination = "/c{"" if "/" in source else "/s.hcl"}"
}}
provisioner "remote-exec" {{
inline = ["{AGENT} -config-dir /c"]
}}"""


def containers(extra=""):
    return f"""resource "docker_image" "i" {{
  name = "consul:1.9"
}}
resource "docker_container" "c" {{
  count = 3
  name = "c${{count.index}}"
  image = docker_image.i.image_id
  command = ["agent", "-server", "-retry-join=c0", "-bootstrap-expect=2"]
  volumes {{
    host_path = "${{path.cwd}}/s.part"
    container_path = "/consul/config/a.hcl"
  }}
  {extra}
}}
"""


SETTINGS = 'filename = "out/s.hcl"\ncontent = "bootstrap_expect = 2"'
READ = {
    "file": (release('values = [file("${path.module}/v.yaml")]'), 5, "5"),
    "template": (release('values = [templatefile("v.tpl", { n = 2 })]'), 2, "2"),
    "encoded": (release("values = [yamlencode({ server = { replicas = 4 } })]"), 4, "4"),
    "block": (release(f'values = [file("v.yaml")]\nset {{\n{SIZE} = 3\n}}'), 3, "3"),
    "list": (release(f"set = [{{\n{SIZE} = 2\n}}]"), 2, "2"),
    "dynamic": (
        release(
            'dynamic "set" {\nfor_each = { "server.replicas" = 4 }\n'
            "content {\nname = set.key\nvalue = set.value\n}\n}"
        ),
        4,
        "4",
    ),
    "containers": (containers(), 3, "2"),
    "old chart": (release('version = "0.49.0"'), 3, "3"),
    "new chart": (release('version = "1.2.0"'), 1, "1"),
    "local file": (machines(copied("local_file.f.filename"), SETTINGS), 3, "2"),
    "local command": (
        machines(
            copied('"out/"') + '\nprovisioner "local-exec" {\ncommand = "rm -f a.pem"\n}', SETTINGS
        ),
        3,
        "2",
    ),
    "local folder": (machines(copied('"out/"'), SETTINGS), 3, "2"),
    "local file outside the folder": (
        machines(copied('"out/"'), SETTINGS)
        + 'resource "local_file" "g" {\nfilename = "c/s.hcl"\ncontent = "bootstrap_expect = 1"\n}',
        3,
        "2",
    ),
    "appended drop-in": (
        machines(
            """user_data = <<E
#!/bin/sh
echo 'server = true' >> /etc/consul.d/s.hcl
echo 'bootstrap_expect = 2' >> /etc/consul.d/s.hcl
E""",
            SETTINGS,
        ),
        3,
        "2",
    ),
    "local script": (
        machines(
            'provisioner "remote-exec" {\nscript = "./s.sh"\n}',
            f'filename = "s.sh"\ncontent = "{AGENT} -bootstrap-expect 2"',
        ),
        3,
        "2",
    ),
}
REFUSED = {
    "unknown values": release('values = [file("v.yaml"), var.open]'),
    "unknown keys": release('values = ["server:\\n  replicas: 3\\n  ${var.open}\\n"]'),
    "unknown size": release('values = [templatefile("v.tpl", { n = var.open })]'),
    "unknown name": release('values = [file("v.yaml")]\nset {\nname = var.open\nvalue = 1\n}'),
    "unknown section": release('values = [file("v.yaml"), "server: ${var.open}"]'),
    "post-renderer": release('values = [file("v.yaml")]\npostrender {\nbinary_path = "x"\n}'),
    "run-consul": machines(
        'user_data = "#!/bin/sh\\n/opt/consul/bin/run-consul --server"', SETTINGS
    ),
    "upload": containers('upload {\nfile = "/consul/config/b.hcl"\n}'),
    "unknown content": machines(
        copied("local_file.f.filename"), 'filename = "out/s.hcl"\nsource = "x"'
    ),
}


@pytest.mark.ci
@pytest.mark.parametrize(("text", "nodes", "expect"), READ.values(), ids=READ)
def test_one_cluster_is_read(tmp_path, text, nodes, expect):
    write(tmp_path, FILES | {"main.tf": text, "out/.keep": ""})
    (cluster,) = audited(tmp_path)
    assert not cluster.problems and not inventory(tmp_path).found.problems
    values = cluster.checks[0].values
    assert (values["nodes"], values["bootstrap_expect"]) == (nodes, expect)


@pytest.mark.parametrize("text", REFUSED.values(), ids=REFUSED)
def test_unknown_input_gives_no_verdict(tmp_path, text):
    clusters = audited(write(tmp_path, FILES | {"main.tf": text}))
    assert all(cluster.problems for cluster in clusters)
    assert clusters or inventory(tmp_path).found.problems


def test_an_unknown_count_is_not_called_a_variable(tmp_path):
    yml = "cluster.name: a\\ndiscovery.zen.minimum_master_nodes: 2\\n"
    text = f"""resource "aws_instance" "a" {{
  count = var.n
  user_data = "#!/bin/sh\\necho '{yml}' > /etc/elasticsearch/elasticsearch.yml"
}}"""
    (cluster,) = audited(write(tmp_path, {"main.tf": text}))
    assert "the number of machines, which is not in the files" in str(cluster.problems)
