"""Rendering with helm and kustomize, and its guards. The guards are tested with a fake tool."""

import shutil
import sys

import pytest
import yaml

from splitbrain.configuration.declared import ChartRelease
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.platforms import kubernetes, render
from splitbrain.configuration.platforms.kubernetes import kustomization
from splitbrain.configuration.workspace import Workspace
from tests.configuration.platforms.projects import scopes, workload, write
from tests.support.systems import inventory

REMOTE = "https://example.invalid/x"
PROJECTS = {
    "helm": {
        "Chart.yaml": "apiVersion: v2\nname: db\nversion: 1.0.0",
        "values.yaml": "count: 2",
        "values.schema.json": "{}",
        "templates/db.yaml": yaml.safe_dump(workload(spec={"replicas": "X"})).replace(
            "X", "{{ .Values.count }}"
        ),
    },
    "kustomize": {
        "kustomization.yaml": "resources: [db.yaml]\ntransformers: [scale.yaml]",
        "db.yaml": workload(),
        "scale.yaml": "apiVersion: builtin\nkind: ReplicaCountTransformer\nmetadata: {name: s}\n"
        "replica: {name: db, count: 2}\nfieldSpecs: [{path: spec/replicas, create: true}]",
    },
}


@pytest.fixture
def fake(tmp_path, monkeypatch):
    def install(code, name="kustomize"):
        write(tmp_path, {f"bin/{name}": f"#!{sys.executable}\nimport os, sys, time\n{code}\n"})
        (tmp_path / "bin" / name).chmod(0o755)
        monkeypatch.setenv("PATH", str(tmp_path / "bin"))

    return install


def rendered(folder, files):
    write(folder, files)
    if (folder / "Chart.yaml").exists():
        return render.template(ChartRelease(folder), Workspace(folder))
    return render.build(folder, Workspace(folder))


@pytest.mark.ci
@pytest.mark.parametrize("tool", PROJECTS)
def test_the_real_tool_renders(tmp_path, tool):
    if not shutil.which(tool):
        pytest.skip(f"{tool} is not installed")
    source = rendered(tmp_path, PROJECTS[tool])
    assert scopes(kubernetes.load([source], Workspace(tmp_path))) == ["db db"]


@pytest.mark.parametrize(
    "base",
    [
        {"resources": [REMOTE]},
        {"Bases": ["git@example.invalid:a/b"]},
        {"patches": [{"path": REMOTE}]},
        {"configMapGenerator": [{"files": [f"a={REMOTE}"]}]},
        {"openapi": {"path": REMOTE}},
        {"transformers": [f"kind: PatchTransformer\npath: {REMOTE}"]},
        {"transformers": ["plugin.yaml"]},
        {"transformers": [".."]},
        {"resources": ["../.."]},
    ],
)
def test_references_are_checked_before_anything_runs(tmp_path, fake, base):
    fake("sys.exit(1)")
    files = {
        "kustomization.yaml": "resources: [base]",
        "base/kustomization.yaml": base,
        "base/plugin.yaml": {"path": REMOTE},
    }
    with pytest.raises(InputError, match=r"remote references|outside the folder"):
        rendered(tmp_path, files)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("code", "limits", "message"),
    [
        ("time.sleep(600)", {"MAX_SECONDS": 0.1}, "0.1 seconds"),
        ("print('x' * 200)", {"MAX_OUTPUT": 100}, "100 bytes"),
        ("sys.exit('hunter2')", {}, "exit code 1"),
    ],
)
def test_limits_and_failures(tmp_path, fake, monkeypatch, code, limits, message):
    fake(code)
    for name, value in limits.items():
        monkeypatch.setattr(render, name, value)
    with pytest.raises(InputError, match=message) as error:
        rendered(tmp_path, PROJECTS["kustomize"])
    assert "hunter2" not in str(error.value)


def test_helm_gets_no_variables_schemas_or_links_out_of_the_tree(tmp_path, fake, monkeypatch):
    fake("print(sys.argv, os.environ)", "helm")
    monkeypatch.setenv("TOKEN", "hunter2")
    text = rendered(tmp_path / "chart", PROJECTS["helm"]).text
    assert "--skip-schema-validation" in text
    assert "hunter2" not in text
    (tmp_path / "chart/templates/link").symlink_to(tmp_path / "bin")
    with pytest.raises(InputError, match="outside the folder"):
        rendered(tmp_path / "chart", {})
    with pytest.raises(InputError, match="kustomize is not on the PATH"):
        rendered(tmp_path, PROJECTS["kustomize"])


def test_a_tool_among_the_audited_files_is_not_run(tmp_path, monkeypatch):
    tool = tmp_path / "kustomize"
    tool.write_text(f"#!/bin/sh\n: > {tmp_path}/ran\n")
    tool.chmod(0o755)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", ".")
    with pytest.raises(InputError, match="is in the working directory"):
        rendered(tmp_path, PROJECTS["kustomize"])
    assert not (tmp_path / "ran").exists()


def test_overlays_and_the_remaining_files(tmp_path):
    files = {f"base/{name}": text for name, text in PROJECTS["kustomize"].items()}
    sources = write(tmp_path, files | {"prod/kustomization.yaml": "bases: [../base]", "a.yaml": ""})
    assert render.overlays(sources) == [tmp_path / "prod"]
    assert kustomization.without_kustomized(sources, Workspace(tmp_path)) == sources[-1:]


ZOOKEEPER = """
apiVersion: v1
kind: ConfigMap
metadata: {name: zk}
data:
  zoo.cfg: |
    dataDir=/data
    clientPort=2181
    server.1=zk-0.zk:2888:3888
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: zk}
spec:
  serviceName: zk
  template:
    spec:
      volumes: [{name: settings, configMap: {name: zk}}]
      containers:
      - name: zk
        image: zookeeper:3.9.2
        volumeMounts: [{name: settings, mountPath: /settings}]
        command:
        - bash
        - -c
        - |
          cp /settings/zoo.cfg /conf/zoo.cfg
          echo forceSync=no >> /conf/zoo.cfg
          exec zkServer.sh start-foreground
"""


@pytest.mark.parametrize(
    ("tool", "main", "text"),
    [
        ("helm", "Chart.yaml", "apiVersion: v2\nname: zk\nversion: 1.0.0\n"),
        ("kustomize", "kustomization.yaml", "resources: []\n"),
    ],
)
def test_rendered_files_and_scripts_cite_no_unrelated_line(tmp_path, fake, tool, main, text):
    fake(f"print({ZOOKEEPER!r})", tool)
    write(tmp_path, {f"zk/{main}": text + "# echo is also a word of the script\n"})
    ((_, node),) = inventory(tmp_path / "zk", rendering=True).found.nodes
    settings = node.document.settings
    cited = {str(settings[name].place) for name in ("dataDir", "server.1", "forceSync")}
    assert cited == {f"{tmp_path / 'zk' / main}:1"}
