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
    "abbreviated option": (
        stack(
            INIT.replace("-v", "--configset b"),
            metadata=json.dumps({"configSets": {"default": [], "b": ["c"]}, "c": CONFIG}),
        ),
        4,
        "4",
    ),
    "metadata": (stack(INIT, metadata=json.dumps({"config": CONFIG})), 4, "4"),
}
REFUSED = {
    "required parameter": stack(script("${Required}")),
    "unknown size": stack(script(1), "!Ref Required"),
    "transform": stack(script(4), more="Transform: Macro"),
    "included resources": stack(script(4), more="  Fn::Transform: {Name: AWS::Include}"),
    "options in a variable": stack(
        INIT.replace("Launch", "Launch $MORE"), metadata=json.dumps({"config": CONFIG})
    ),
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


@pytest.mark.ci
@pytest.mark.parametrize(("files", "nodes", "expect"), READ.values(), ids=READ)
def test_a_stack_gives_one_cluster(tmp_path, files, nodes, expect):
    (cluster,) = audited(write(tmp_path, files))
    assert not (cluster.problems or inventory(tmp_path).found.problems)
    values = cluster.checks[0].values
    assert (values["nodes"], values["bootstrap_expect"]) == (nodes, expect)


@pytest.mark.parametrize("files", REFUSED.values(), ids=REFUSED)
def test_an_unevaluated_construct_gives_no_verdict(tmp_path, files):
    clusters = audited(write(tmp_path, files))
    assert all(cluster.problems for cluster in clusters)
    assert clusters or inventory(tmp_path).found.problems


TASK = "  Task: {Properties: {ContainerDefinitions: [{Image: %s}]}}"


@pytest.mark.parametrize(
    ("more", "files", "guessed"),
    [
        ("", {"prod.json": '[{"ParameterKey": "Size", "ParameterValue": "2"}]'}, True),
        ("", {"up.sh": "aws cloudformation deploy --parameter-overrides Size=2"}, True),
        ("", {"up.sh": "aws cloudformation deploy --parameter-overrides Required=2"}, False),
        (TASK % "consul", {}, True),
        (TASK % "nginx", {}, False),
    ],
)
def test_other_values_and_other_code_are_guesses(tmp_path, more, files, guessed):
    (cluster,) = audited(write(tmp_path, stack(script("${Size}"), more=more) | files))
    assert bool(cluster.target.cluster.guesses) == guessed


def test_a_group_with_two_templates_is_not_counted_twice(tmp_path):
    kind = "AWS::AutoScaling::LaunchConfiguration"
    spot = f"  Spot: {{Type: {kind}, Properties: {{UserData: {script(3)}}}}}"
    text = stack(script(3), "2", spot)["stack.yaml"]
    text = text.replace("!Ref Launch", "!If [Large, !Ref Launch, !Ref Spot]")
    found = inventory(write(tmp_path, {"stack.yaml": text})).found
    assert found.problems and not found.nodes


def test_the_user_data_of_an_instance_replaces_that_of_its_template(tmp_path):
    properties = "{LaunchTemplate: {LaunchTemplateId: !Ref Launch}, UserData: date}"
    more = f"  Bastion: {{Type: AWS::EC2::Instance, Properties: {properties}}}"
    (cluster,) = audited(write(tmp_path, stack(script(4), more=more)))
    assert cluster.target.cluster.size == 4


def test_a_group_under_an_undecided_condition_is_a_guess(tmp_path):
    text = stack(script("3"))["stack.yaml"].replace("[!Ref Size, 1]", "[!Ref Required, 1]")
    text = text.replace("  Group:\n", "  Group:\n    Condition: Large\n")
    (row,) = audited(write(tmp_path, {"stack.yaml": text}))
    assert "the condition at" in row.target.cluster.doubt
