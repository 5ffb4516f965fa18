"""`splitbrain audit`: its output, files and exit code, and its use by other tools."""

import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from splitbrain.audit.judgement import Audit
from splitbrain.cli.reports.audit_report import print_audit
from splitbrain.cli.reports.table_report import TablePrinter
from splitbrain.configuration.diagnostics import Cause, unknown
from splitbrain.configuration.sources import Place
from tests.support.cli_samples import Command
from tests.support.output_schema import VALIDATOR
from tests.support.places import CACHE_HOME, ROOT
from tests.support.systems import audited, inventory, write

ALONE = "cluster.name: small\ndiscovery.type: single-node\n"
UNSAFE = """\
cluster.name: large
node.ingest: true
discovery.zen.ping.unicast.hosts: es-1, es-2
discovery.zen.minimum_master_nodes: 1
"""
BROKEN = "discovery.zen.ping.unicast.hosts: [es-1\n"


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A folder with a cluster that holds, one that is violated and one that cannot be judged."""
    write(tmp_path, {"a/small.yml": ALONE, "b/large.yml": UNSAFE, "c/broken.yml": BROKEN})
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.release
def test_a_line_for_each_cluster_and_the_worst_on_top(command: Command, folder: Path) -> None:
    assert command("audit", ".") == 12
    first, second, *rest = command.out.splitlines()
    start = "violated large Elasticsearch 2 nodes b/large.yml:4 split brain (partition)"
    assert " ".join(first.split()).startswith(start)
    assert second.split()[:2] == ["holds", "small"]
    said = "\n".join(rest)
    assert "b/large.yml:4: discovery.zen.minimum_master_nodes is 1, so one node alone" in said
    assert re.search(r"^no verdict  c/broken.yml:\d: not valid YAML", said, re.MULTILINE)
    assert rest[-1] == "3 files, 2 clusters: 1 violated, 1 holds"


@pytest.mark.release
def test_clusters_with_one_settings_file_are_told_apart(command: Command, folder: Path) -> None:
    mount = "../b/large.yml:/usr/share/elasticsearch/config/elasticsearch.yml"
    service = {"image": "elasticsearch:6.8.23", "volumes": [mount]}
    text = yaml.dump({"services": {"es-1": service, "es-2": dict(service)}})
    write(folder, {"x/compose.yml": text, "y/compose.yml": text})
    assert command("audit", "x", "y") == 12
    rows = [
        line.partition("b/large.yml:4")[2].split("  ")[-1] for line in command.out.splitlines()[:2]
    ]
    assert rows == ["(defined in x/compose.yml)", "(defined in y/compose.yml)"]


@pytest.mark.release
def test_all_formats_and_a_picture_are_written_and_not_audited_themselves(
    command: Command, folder: Path
) -> None:
    for _ in range(2):
        assert command("audit", ".", "--out", "found", "--format", "json") == 12
    told = json.loads(command.out)
    VALIDATOR.validate(told)
    assert told == json.loads(Path("found/audit.json").read_text())
    assert [one["cluster"] for one in told["clusters"]] == ["large", "small"]
    assert [one["picture"] for one in told["clusters"]] == ["found/large.svg", None]
    # The lanes are the hosts of the file.
    assert "es-2" in Path("found/large.svg").read_text()
    names = {path.name for path in Path("found").iterdir()}
    assert names >= {
        "index.html",
        "audit.json",
        "audit.md",
        "audit.sarif",
        "audit.xml",
        "large.svg",
    }


@pytest.mark.parametrize(
    ("path", "fail_on", "code"),
    [
        ("b", "violated", 12),
        ("b", "never", 0),
        ("c", "no-verdict", 10),
        ("c", "undetermined", 0),
        ("a", "no-verdict", 0),
    ],
)
def test_which_verdicts_fail(
    command: Command, folder: Path, path: str, fail_on: str, code: int
) -> None:
    assert command("audit", path, "--fail-on", fail_on) == code


def test_a_finding_in_the_baseline_does_not_fail(command: Command, folder: Path) -> None:
    entry = 'file = "b/large.yml"\ncluster = "large"\nverdict = "violated"\nreason = "a toy"\n'
    Path("accepted.toml").write_text(f"[[accepted]]\n{entry}")
    assert command("audit", "a", "b", "--baseline", "accepted.toml") == 0
    assert "accepted: a toy" in command.out
    assert command("audit", "a", "--baseline", "accepted.toml") == 0
    assert "large is no longer violated: remove the entry" in command.err


def test_a_path_that_is_missing_or_has_no_cluster(command: Command, folder: Path) -> None:
    assert command("audit", "nowhere") == 2
    assert "there is no such file or folder" in command.err
    assert command("audit", "nowhere", "--format", "json") == 2
    assert json.loads(command.out)["error"]["kind"] == "usage"
    Path("empty").mkdir()
    assert command("audit", "empty") == 10
    assert "no cluster was found in 0 files" in command.out


def test_the_hook_fails_a_commit_that_can_have_two_masters(command: Command, folder: Path) -> None:
    (hook,) = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())
    name, *words = [*shlex.split(hook["entry"]), *hook["args"]]
    assert name == "splitbrain" and not hook["pass_filenames"]
    assert command(*words) == 12
    Path("b/large.yml").unlink()
    assert command(*words) == 0


@pytest.mark.release
def test_the_workflow_fails_and_leaves_its_reports(folder: Path) -> None:
    workflow = yaml.safe_load((ROOT / ".github/workflows/audit.yml").read_text())
    inputs = workflow[True]["workflow_call"]["inputs"]  # YAML 1.1 reads "on" as true
    (step,) = [s for s in workflow["jobs"]["audit"]["steps"] if s.get("name") == "Audit"]
    given = {
        name: str(inputs[value.removeprefix("${{ inputs.").removesuffix(" }}")]["default"])
        for name, value in step["env"].items()
    }
    summary = folder / "summary.md"
    places = {
        "RUNNER_TEMP": str(folder / "temp"),
        "GITHUB_STEP_SUMMARY": str(summary),
        "XDG_CACHE_HOME": str(CACHE_HOME),
        # The command stands beside Python, also where the environment was not activated.
        "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
    }
    done = subprocess.run(
        ["bash", "-e", "-c", step["run"]], env={**os.environ, **given, **places}, check=False
    )
    assert done.returncode == 12
    assert "| ❌ violated | large (Elasticsearch) |" in summary.read_text()
    assert (folder / "temp/audit/audit.sarif").exists()


def test_the_workflow_and_its_caller_in_the_manual_may_upload_sarif() -> None:
    workflow = yaml.safe_load((ROOT / ".github/workflows/audit.yml").read_text())
    manual = (ROOT / "docs/operators/check-my-cluster.md").read_text(encoding="utf-8")
    caller = yaml.safe_load(manual[manual.index("jobs:\n  audit:") :].partition("```")[0])
    needed = {"actions": "read", "contents": "read", "security-events": "write"}
    assert workflow["permissions"] == caller["jobs"]["audit"]["permissions"] == needed


#: Three of its names begin like settings of Elasticsearch.
BALANCER = "bootstrap.servers=a\nnetwork.inbound=1\ncluster.file=b\n" + "".join(
    f"goal.{letter}=1\n" for letter in "abcdefghijklmnop"
)


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("balancer.properties", BALANCER),
        ("compose.yml", "services:\n  jobs:\n    image: demos/flink-kafka:1.19\n"),
        ("application.yml", "spring.main: a\nserver.port: 1\nfeign: {sentinel: {enabled: true}}\n"),
        ("application.yml", "spring:\n  sharding:\n    slave-data-source-names: a\n"),
        ("sentinel.properties", "csp.sentinel.dashboard.server=localhost\n"),
        ("client.properties", "security.protocol=SSL\nssl.key.password=x\nsasl.mechanism=PLAIN\n"),
        ("consumer.properties", "zookeeper.connect=zk:2181\ngroup.id=billing\n"),
        ("application.properties", "server.port=1\n#eureka.client.fetch-registry=false\n"),
        ("application.properties", "spring.redis.sentinel.master=main\n"),
        ("application.yml", "spring:\n  redis:\n    sentinel:\n      master: main\n"),
        (
            "application.properties",
            "spring.application.name=gateway-eureka\n"
            "eureka.client.serviceUrl.defaultZone=http://localhost:8000/eureka\n",
        ),
    ],
)
def test_files_of_clients_are_passed_over(tmp_path: Path, name: str, text: str) -> None:
    (tmp_path / name).write_text(text)
    assert (audited(tmp_path), inventory(tmp_path).found.problems) == ([], [])


def test_a_few_common_names_among_many_others_get_no_verdict(
    command: Command, tmp_path: Path
) -> None:
    (tmp_path / "balancer.properties").write_text(BALANCER)
    assert command("check", "elasticsearch", "--config", tmp_path / "balancer.properties") == 10
    assert "another program's" in command.err


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--list", "--format", "json"], "--list gives no verdicts"),
        (["--values", "a/small.yml"], "--values is for Helm"),
    ],
)
def test_an_option_without_effect_is_refused(command, folder, options, message):
    assert command("audit", *options) == 2
    assert message in command.err


def test_skipped_files_are_counted_unless_another_check_reads_them(capsys):
    hint = unknown(Place("a.yml", 1), "no table", "", cause=Cause.OTHER_CHECK)
    log = unknown(Place("b.log", 1), "a log", "", cause=Cause.LOG)
    audit = Audit([], skipped=[hint, log])
    print_audit(audit, TablePrinter(verbose=False))
    out = capsys.readouterr().out
    assert "not audited: a.yml:1" in out and "skipped 1 unrelated file;" in out
    print_audit(audit, TablePrinter(verbose=True))
    out = capsys.readouterr().out
    assert re.findall(r"skipped: (\S+):1", out) == ["a.yml", "b.log"]
    assert "not audited" not in out
