"""No output has a secret of the files or of the environment."""

import json
import re
import sys
from base64 import b64encode
from pathlib import Path

import pytest
from attrs import frozen

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.secrets import Secrets
from tests.support.systems import write
from tests.systems.etcd.deployments import pods

SERVICE = """\
  {name}:
    image: elasticsearch:6.8.23
    volumes: ["{name}:/usr/share/elasticsearch/data"]
    command: ["elasticsearch", "-Ediscovery.zen.minimum_master_nodes={quorum}", "-Ehttp.x=-pOther9"]
    environment:
      cluster.name: "{cluster}"
      node.name: "{name}{suffix}"
      discovery.zen.ping.unicast.hosts: "{seeds}"
"""


def compose(**changes):
    values = {"cluster": "logs", "quorum": 1, "seeds": "a,b,c", "suffix": ""} | changes
    services = "".join(SERVICE.format(name=name, **values) for name in "abc")
    return {"compose.yml": f"services:\n{services}volumes: {{a: , b: , c: }}\n"}


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def everything(command, *runs):
    """Return the streams of these commands, and the names and contents of the files in out/."""
    Path("out").mkdir(exist_ok=True)
    texts = []
    for arguments in runs:
        assert command(*arguments) in (0, 10, 12), command.err
        texts += command.out, command.err
    return "\n".join([*texts, *(f"{f.name} {f.read_text()}" for f in Path("out").iterdir())])


AUDIT = ("audit", "compose.yml", "--jobs", 1, "--verbose", "--out", "out")
LIST = ("audit", "compose.yml", "--list", "--verbose")
CHECK = ("check", "elasticsearch", "--config", "compose.yml", "--workers", 1)


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("DB_PASSWORD", "Zebra-Quokka-1234"),
        ("AWS_SECRET_ACCESS_KEY", "zebra\"<&>'{\\\\quokka"),
        ("GITHUB_TOKEN", "ZEBRA,QUOKKA"),
        ("DEPLOY_KEY", "zebra\nquokka"),
        ("DATABASE_URL", "postgres://app:zebraquokka@db/app"),
    ],
)
def test_an_invalid_value_from_the_environment_is_masked(name, value, command, monkeypatch):
    monkeypatch.setenv(name, value)
    write(Path(), compose(quorum=f"${{{name}}}", cluster=f"logs-${{{name}}}"))
    text = everything(command, AUDIT, LIST, CHECK, (*CHECK, "--json"), (*CHECK, "--debug"))
    assert "***" in text and not re.search("(?i)zebra|quokka", text)


@pytest.mark.parametrize("source", ["environment", pytest.param("file", marks=pytest.mark.release)])
def test_names_in_reports_diagrams_and_file_names_are_masked(source, command, monkeypatch):
    if source == "file":
        write(Path(), {".env": "API_TOKEN=Zebra1234\n"})
    else:
        monkeypatch.setenv("API_TOKEN", "Zebra1234")
    write(Path(), compose(cluster="logs-${API_TOKEN}", suffix="-${API_TOKEN}"))
    single = (*CHECK, "--partitions", 1)
    text = everything(
        command,
        AUDIT,
        LIST,
        (*CHECK, "--out", "out/table.svg"),
        (*CHECK, "--json-trace"),
        (*single, "--out", "out/single.html"),
        (*single, "--json"),
    )
    assert "logs-***" in text and "zebra" not in text.lower()
    assert command("replay", "out/logs.trace") == 0
    page = Path("out/index.html").read_text()
    assert "<pre>discovery.zen.minimum_master_nodes: 1</pre>" in page and "Other9" not in page


@pytest.mark.parametrize("name", ["DB_PASSWORD_PROD", "SIGNING_KEY_2", "GITHUB_PAT"])
def test_an_environment_file_is_masked_like_the_environment(name, command):
    write(Path(), {".env": f"{name}=zebra,quokka\n", **compose(cluster=f"logs-${{{name}}}")})
    text = everything(command, LIST)
    assert "logs-***" in text and not re.search("zebra|quokka", text)


@pytest.mark.parametrize("key", ["password", "anything"])
@pytest.mark.parametrize("field", ["data", "stringData", "secretGenerator"])
def test_a_value_from_a_kubernetes_secret_is_masked(field, key, command):
    reference = {"secretKeyRef": {"name": "login", "key": key}}
    files = pods(env=[{"name": "ETCD_INITIAL_CLUSTER_STATE", "valueFrom": reference}])
    value = b64encode(b"zebraquokka").decode() if field == "data" else "zebraquokka"
    if field == "secretGenerator":
        generator = f"[{{name: login, literals: [{key}={value}]}}]"
        files["kustomization.yaml"] = f"resources: [a.yaml]\n{field}: {generator}\n"
    else:
        header = "apiVersion: v1\nkind: Secret\nmetadata: {name: login}"
        files["login.yaml"] = f"{header}\n{field}: {{{key}: {value}}}\n"
    write(Path(), files)
    text = everything(command, ("audit", ".", "--verbose", "--out", "out"))
    assert "***" in text and "zebra" not in text


def test_a_secret_cannot_be_a_parameter_of_the_model(command, monkeypatch):
    monkeypatch.setenv("PIN_SECRET", "73914")
    write(Path(), compose(quorum="${PIN_SECRET}"))
    sentinel = (
        "image: bitnami/redis-sentinel:7.2, environment: {REDIS_SENTINEL_QUORUM: $PIN_SECRET}"
    )
    services = "".join(f"  s{n}: {{{sentinel}}}\n" for n in range(3))
    write(Path(), {"redis/compose.yml": f"services:\n{services}"})
    text = everything(command, ("audit", ".", "--list"), CHECK)
    assert "value of a secret variable" in text and not re.search("73,?914", text)


def test_an_internal_error_is_masked_until_the_command_ends(command, monkeypatch):
    def fail(*arguments):
        raise ValueError("zebraquokka")

    monkeypatch.setenv("DB_PASSWORD", "zebraquokka")
    monkeypatch.setattr("splitbrain.audit.projects.prepare_all", fail)
    stderr = sys.stderr
    assert command("audit", ".", "--debug", "--format", "json") == 70
    assert json.loads(command.out)["error"]["message"] == "ValueError: ***"
    assert "Traceback" in command.err and "ValueError: zebra" not in command.err
    assert sys.stderr is stderr


def test_a_shortened_secret_is_masked():
    secrets = Secrets({"NPM_TOKEN": "abcdefghijklmnopqrstuvwxyz"})
    secrets.scan("name: ${NPM_TOKEN}")
    assert secrets.redact("x-ABCDEFGHIJKLMNO...") == "x-***..."


def test_the_word_after_a_variable_is_not_its_value():
    secrets = Secrets()
    secrets.scan("docker run -e A=$API_TOKEN elasticsearch:6.8.23")
    assert secrets.redact("elasticsearch:6.8.23") == "elasticsearch:6.8.23"


def test_other_variables_stay():
    names = ("PWD", "OLDPWD", "GIT_AUTHOR_NAME", "TOKEN_FILE", "ETCD_INITIAL_CLUSTER_TOKEN", "TAG")
    secrets = Secrets(dict.fromkeys(names, "orders-2024"))
    secrets.scan(" ".join(names))
    assert secrets.redact("orders-2024") == "orders-2024"


@pytest.mark.release
def test_a_new_field_is_masked_but_identifiers_and_real_paths_are_not():
    @frozen
    class Result:
        remarks: dict
        problem: Diagnostic

    write(Path(), {"error": ""})
    problem = Diagnostic("error", "error", Place("error", 1), "it is error")
    masked = Secrets({"PASSWORD": "error"}).mask(Result({"a": ["error"]}, problem))
    assert masked == Result(
        {"a": ["***"]}, Diagnostic("error", "error", Place("error", 1), "it is ***")
    )


@pytest.mark.release
def test_braces_in_a_sarif_message_are_doubled(command):
    write(Path(), compose(quorum="{0}"))
    assert command("audit", "compose.yml", "--format", "sarif") == 10
    (result, *_) = json.loads(command.out)["runs"][0]["results"]
    assert "'{{0}}'" in result["message"]["text"]
