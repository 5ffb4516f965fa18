"""etcd as a system."""

from functools import partial

from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.system import ModelSpec, SystemSpec
from splitbrain.configuration.vocabulary import Vocabulary
from splitbrain.systems.etcd import (
    advice,
    embedded,
    growth,
    launch,
    network,
    operators,
    rollouts,
    settings,
)
from splitbrain.systems.etcd.chart import chart
from splitbrain.systems.etcd.checks import checks
from splitbrain.systems.etcd.denials import DENIALS
from splitbrain.systems.etcd.grouping import grouping
from splitbrain.systems.etcd.members import membership
from splitbrain.systems.etcd.output import KEYWORDS, SENTENCES, read_output
from splitbrain.systems.etcd.scenarios import FACTS, scenarios
from splitbrain.systems.etcd.unread import special

SYSTEM = SystemSpec(
    title="etcd",
    keywords=r"etcd(?!f)|initial-?cluster|listen-(?:peer|client)-urls|peer(?:URL| ADDRS)|raft ?index"
    r"|kubeadm\.k8s\.io|started, .*, http|B, (?:true|false), |"
    + "|".join((KEYWORDS, *embedded.SIGNS.values())),
    vocabulary=Vocabulary(products="etcd", archives=r"etcd-\S*linux-\S+\.(?:tar\.gz|tgz)"),
    schema=settings.SCHEMA,
    models=(
        ModelSpec(
            "etcd",
            scenarios,
            {"nodes": 3},
            advice.explain,
            advice.fixes,
            FACTS,
            rejoin_probes=rollouts.REJOIN_PROBES,
            emptied={"ephemeral": "true", "formed": True},
        ),
    ),
    checks=checks,
    facts=network.facts,
    exempt={
        "network/missing-member": "the search covers a listed member that does not run",
        "network/idle-connections": "members send heartbeats on every connection",
    },
    findings=network.findings,
    # A kubeadm file that names an external cluster deploys no member.
    cluster_hint=r"\A(?!(?s:.*)\betcd:\s+external:)|initial.cluster|etcd-v|etcd\.service",
    member_sign=r"initial(?:(?:(?<=--initial)-|(?<=\betcd_initial)_)cluster[\"'=:, ]{1,6}"
    r"(?:[${%]|[^\s,]+,[\w${])|(?<=\.initial)cluster = strings\.join"
    r"|(?:(?<=\" -initial)|(?<=\" --initial))-cluster[ =]\""
    r"|(?:(?<=[\"']-initial)|(?<=[\"']--initial))-cluster[\"'],\s*\w)",
    membership=membership,
    grouping=grouping,
    newest_release=lambda node: "3.7",
    runbook=partial(read_runbook, __package__),
    rules=advice.RULES,
    denials=DENIALS,
    files=(
        "etcd.conf.yml",
        "etcd*.conf",
        "etcd*.env",
        "etcd*.yml",
        "etcd*.yaml",
        "etcd",
        "etcd*.service.*",
        "etcd*.conf.*",
        "Procfile.*",
        "*.bu",
    ),
    recognise=settings.recognise,
    format=settings.parse,
    output=read_output,
    is_output=SENTENCES.match,
    special=special,
    state_commands="`etcdctl member list` and `etcdctl endpoint status --cluster`",
    references=lambda source: (*embedded.references(source), *growth.additions(source)),
    distribution=launch.DISTRIBUTION,
    images=launch.IMAGES,
    variables="ETCD_INITIAL_CLUSTER",
    programs=launch.PROGRAMS,
    launch=launch.launch,
    spared=True,
    tools=launch.TOOLS,
    kinds=operators.KINDS,
    resource=operators.resource,
    parent_charts="apisix|milvus|mayastor",
    chart=chart,
)
