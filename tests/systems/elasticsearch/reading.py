"""Reads texts as the files n1.yml, n2.yml, ... of one cluster, in the current folder."""

from pathlib import Path

import pytest
import yaml

from splitbrain.errors import ConfigurationError
from splitbrain.systems.elasticsearch.names import INITIAL, SEEDS
from tests.support.systems import configured, write

BASE = {"node.name": "@", SEEDS: "a,b,c", INITIAL: "a,b,c"}


def compose(every=(), last=(), image="elasticsearch:8.15.0", **keys):
    """Three services. `every` and `last` change their variables; @ is the service's name."""
    text = ""
    for name in "abc":
        variables = BASE | dict(every) | dict(last if name == "c" else ())
        service = {"image": image, "environment": variables, **keys}
        text += f"  {name}: {yaml.dump(service, default_flow_style=True, width=999)}".replace(
            "@", name
        )
    return f"services:\n{text}"


def read(*texts, **given):
    files = {f"n{number}.yml": text for number, text in enumerate(texts, 1)}
    write(Path(), files)
    return configured("elasticsearch", *files, **given)


def check_of(*texts, **given):
    (check,) = read(*texts, **given).checks
    return check


def refusal(*texts, **given):
    with pytest.raises(ConfigurationError) as refused:
        read(*texts, **given)
    return str(refused.value)


def unspecified(*texts, **given):
    return {choice.knob: [*choice.values] for choice in check_of(*texts, **given).spec.unspecified}


def warnings(*texts):
    prepared = read(*texts)
    return "\n".join(map(str, (*prepared.warnings, *prepared.checks[0].spec.diagnostics)))


def eck(*node_sets, version="8.15.0"):
    sets = [{"name": f"s{number}", **keys} for number, keys in enumerate(node_sets)]
    head = (
        "apiVersion: elasticsearch.k8s.elastic.co/v1\nkind: Elasticsearch\nmetadata: {name: logs}\n"
    )
    return head + yaml.dump({"spec": {"version": version, "nodeSets": sets}})


def pod(**spec):
    return {"podTemplate": {"spec": spec}}


def zone(name, count):
    return {"count": count, **pod(nodeSelector={"topology.kubernetes.io/zone": name})}
