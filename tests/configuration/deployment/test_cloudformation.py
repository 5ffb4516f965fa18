"""Clusters on the machines of CloudFormation templates."""

import json

import pytest

from tests.support.systems import audited, inventory, write

AGENT = "consul agent -server -data-dir /d -retry-join a"


def stack(data, size="!Ref Size", more="", metadata="{}"):
    text = f"""
Parameters:
  Size: {{Type: Number, Default: 4}}
  Required: {{Type: Number}}
Mappings: {{Sizes: {{small: {{expect: 2}}}}}}
Conditions: {{Large: !Not [!Equals [!Ref Size, 1]]}}
Resources:
  Group:
    Type: AWS::AutoScaling::AutoScalingGroup
    Properties: {{MinSize: 1, DesiredCapacity: {size}, LaunchConfigurationName: !Ref Launch}}
  Launch:
    Type: AWS::AutoScaling::LaunchConfiguration
    Metadata: {{"AWS::CloudFormation::Init": {metadata}}}
    Properties:
      UserData: {{"Fn::Base64": {data}}}
{more}"""
    return {"stack.yaml": text}


def script(expect):
    return f'!Sub "#!/bin/sh\\nN={expect}\\n{AGENT} -bootstrap-expect ${{!N}} -dc ${{AWS::Region}}"'


INIT = '"#!/bin/sh\\n/opt/aws/bin/cfn-init -v --resource Launch\\n/opt/aws/bin/cfn-signal -e 0"'
CONFIG = {
    "files": {"/etc/consul.d/a.json": {"content": {"bootstrap_expect": {"Ref": "Size"}}}},
    "commands": {"start": {"command": f"{AGENT} -config-dir /etc/consul.d &"}},
}
JOINED = (
    f'!Join ["", ["#!/bin/sh\\n", "{AGENT} -bootstrap-expect ", !FindInMap [Sizes, small, expect]]]'
)
READ = {
    "parameter": (stack(script("${Size}")), 4, "4"),
    "monitoring": (stack(script("2\\ncp a /bin/node_exporter\\n/bin/node_exporter &")), 4, "2"),
    "Upstart": (
        stack(script("2\\n[ -f /etc/service/a ] && . /etc/service/a\\nstart vault")),
        4,
        "2",
    ),
    "mapping and condition": (stack(JOINED, "!If [Large, 3, 1]"), 3, "2"),
    "metadata": (stack(INIT, metadata=json.dumps({"config": CONFIG})), 4, "4"),
}
REFUSED = {
    "required parameter": stack(script("${Required}")),
    "unknown size": stack(script(1), "!Ref Required"),
    "transform": stack(script(4), more="Transform: Macro"),
    "association": stack(script(4), more="  Run: {Type: AWS::SSM::Association}"),
    "downloaded file": stack(
        INIT,
        metadata=json.dumps(
            {"config": CONFIG | {"files": {"/etc/consul.d/a.json": {"source": "x"}}}}
        ),
    ),
    "circular condition": stack(
        script(1), "!If [Loop, 3, 1]", "Conditions: {Loop: !Condition Loop}"
    ),
}


@pytest.mark.parametrize(("files", "nodes", "expect"), READ.values(), ids=READ)
def test_a_stack_gives_one_cluster(tmp_path, files, nodes, expect):
    (cluster,) = audited(write(tmp_path, files))
    assert not (cluster.problems or inventory(tmp_path).found.problems)
    values = cluster.checks[0].values
    assert (values["nodes"], values["bootstrap_expect"]) == (nodes, expect)


@pytest.mark.parametrize("files", REFUSED.values(), ids=REFUSED)
def test_what_is_not_evaluated_gives_no_verdict(tmp_path, files):
    clusters = audited(write(tmp_path, files))
    assert all(cluster.problems for cluster in clusters)
    assert clusters or inventory(tmp_path).found.problems
