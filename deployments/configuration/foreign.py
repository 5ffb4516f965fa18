"""Templates and files of other programs: recognised, so that they are named and never judged."""

import re
from collections.abc import Iterator, Sequence
from itertools import islice

import yaml

#: Patterns that identify a template, in the order in which they are tried. Comments are taken
#: out first.
TEMPLATES = (
    ("an ERB template (Puppet, Chef, Rails)", r"<%"),
    ("a Jinja template (Ansible, Salt)", r"\{%"),
    # Go's begin with a field, a variable, a keyword, or a function that is given a text.
    (
        "a Go template (Helm, confd)",
        r"(?<!\$)\{\{-?\s*(?:[.$/]|(?:if|else|end|range|with|template|include|define|block)\b|\w+\s+[\".$])",
    ),
    # GitHub's workflows have ${{ }}.
    ("a Jinja template (Ansible, Salt)", r"(?<!\$)\{\{(?:(?!\{\{).)*?\}\}"),
)

#: Patterns that identify a text that is not YAML.
TEXTS = (
    ("a web page: save the raw file", r"\s*(?i:<!doctype html|<html)"),
    ("an XML file", r"\s*<\?xml"),
    ("a script", r"#!"),
    ("a script", r"(?s).*^\s*(?:(?:sudo )?(?:docker|kubectl|apt-get|yum) \S|source \S+\s*$)"),
    ("a script", r"(?s).*<<-?\s*['\"]?\w+['\"]?\s*$"),
    ("a documentation page", r"(?s).*^```"),
    ("a Dockerfile", r"(?s).*^FROM \S+.*^(?:RUN|ENV|COPY|ADD|CMD|USER|EXPOSE|ENTRYPOINT) "),
    ("jvm.options", r"(?s).*^-X[ms][sx]\w+\s*$"),
    ("a TOML or INI file", r"(?s).*^\[[\w.\"\- ]+\]\s*$.*^[\w.\"\-]+\s*="),
    ("a certificate or key", r"\s*-----BEGIN "),
)

SPRING = "a Spring file"
#: Patterns of dotted names that identify another program's YAML file if they all occur. The
#: elements of a list at the top stand under "-".
FILES = (
    (
        "a docker-compose file",
        r"services\.[^.]+\.(?:image|build|environment|command|ports|volumes)",
    ),
    (
        "a docker-compose file",
        r"[^.]+\.image",
        r"[^.]+\.(?:ports|environment|volumes|command|links)",
    ),
    ("a Helm chart", r"apiVersion", r"name", r"(?:appVersion|dependencies|version)"),
    ("an Ansible playbook", r"-\.hosts", r"-\.(?:tasks|roles|vars|become|vars_files)"),
    (
        "a list of Ansible tasks",
        r"-\.name",
        r"-\.(?:template|copy|apt|yum|service|shell|docker_\w+)",
    ),
    ("Puppet Hiera data", r"\w+::\w+.*"),
    ("a Beats module file", r"-\.module"),
    ("a Beats file", r"(?:file|metric|packet|heart|audit|winlog|function)beat\..+"),
    (SPRING, r"spring\..+"),
    (
        "logstash.yml",
        r"(?:pipeline\.\w+|path\.config|config\.reload\..+|queue\.type|dead_letter_.+)",
    ),
    ("pipelines.yml of Logstash", r"-\.pipeline\.id"),
    ("a logging configuration", r"(?:rootLogger|appender\..+|es\.logger\.level)"),
    ("a Rails file with a section for each environment", r"production", r"(?:development|test)"),
    ("a Prometheus file", r"scrape_configs"),
    ("a CloudFormation template", r"Resources\.[^.]+\.Type"),
    ("a CI workflow", r"jobs\.[^.]+\.(?:steps|runs-on|docker)"),
    ("a Search Guard file", r"searchguard\.dynamic"),
    ("a Curator file", r"actions\.\d+\.action"),
    ("a trace that splitbrain has written", r"model", r"steps", r"property"),
    # Last, for their names are general ones.
    (
        "Helm values",
        r"(?:replicaCount|volumeClaimTemplate|podAnnotations)",
    ),
    ("Helm values", r"image\.(?:repository|tag)"),
    ("Helm values", r"(?:\w+\.)?(?:master|client|data|ingest)\.(?:replicas|replicaCount|heapSize)"),
)

_DEEPEST = 4
_MOST = 5_000


def template(text: str) -> str | None:
    """The template language of the text, if any."""
    said = re.sub(r"(?m)(?:^|\s)#.*$", "", text)
    return next((kind for kind, mark in TEMPLATES if re.search(mark, said)), None)


def text(text: str) -> str | None:
    """The format of a text that is not YAML, if it is recognised."""
    return next((kind for kind, mark in TEXTS if re.match(mark, text, re.MULTILINE)), None)


def nodes(roots: list[yaml.Node], lookalikes: Sequence[tuple[str, ...]]) -> str | None:
    """The other program to which a YAML file belongs, if its keys identify one."""
    names = names_in(roots)
    if roots and {"apiVersion", "kind"} <= set(names):
        kind = next(v.value for k, v in roots[0].value if k.value == "kind")
        return f"a Kubernetes {kind if isinstance(kind, str) and kind.isalnum() else 'manifest'}"
    for kind, *marks in (*FILES, *lookalikes):
        if all(any(re.fullmatch(mark, name) for name in names) for mark in marks):
            return kind
    return None


def names_in(roots: list[yaml.Node]) -> list[str]:
    """The dotted names of the first document."""
    return list(islice((name for root in roots[:1] for name in _names(root, "", _DEEPEST)), _MOST))


def _names(node: yaml.Node, prefix: str, depth: int) -> Iterator[str]:
    """The dotted names of all levels down to a depth."""
    if isinstance(node, yaml.SequenceNode) and not prefix:
        for one in node.value[:10]:
            yield from _names(one, "-.", depth - 1)
    elif isinstance(node, yaml.MappingNode) and depth:
        for key, value in node.value:
            if isinstance(key, yaml.ScalarNode):
                yield prefix + key.value
                yield from _names(value, f"{prefix}{key.value}.", depth - 1)
