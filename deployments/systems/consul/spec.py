"""Consul as a system: its inputs, its model and its failure table."""

from functools import partial

from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.system import ModelSpec, SystemSpec
from splitbrain.configuration.vocabulary import Vocabulary
from splitbrain.systems.consul import (
    advice,
    bitnami,
    charts,
    files,
    hashi_up,
    inputs,
    network,
    output,
    presumptions,
    puppet,
    run_consul,
)
from splitbrain.systems.consul.checks import checks
from splitbrain.systems.consul.denials import DENIALS
from splitbrain.systems.consul.grouping import grouping
from splitbrain.systems.consul.launch import (
    OFFICIAL,
    OTHER,
    PROGRIUM,
    SUBCOMMANDS,
    launch,
)
from splitbrain.systems.consul.scenarios import FACTS, scenarios
from splitbrain.systems.consul.servers import membership
from splitbrain.systems.consul.settings import SCHEMA
from splitbrain.systems.consul.sizing import evident_size

SYSTEM = SystemSpec(
    title="Consul",
    keywords=rf"consul|bootstrap_?expect|(?:retry|start)_join|{output.KEYWORDS}|{charts.KEYWORDS}"
    r'|bootstrap(?:" *: *| += +)true',
    member_sign=r"bootstrap[-_]expect(?:\W{1,6}[2-9${<%]|.?(?:\] *=| *=>) *[a-z@])",
    foreign_sign=r'(?m)^[ \t]*"?server"?[ \t]*[:=]?[ \t]*\{(?![{%])[^{}]*',  # Nomad's block
    vocabulary=Vocabulary(
        products="consul",
        publishers="hashicorp|stable(?=/consul$)",
        archives=r"consul_\S*_\S+_\S+\.zip",
    ),
    schema=SCHEMA,
    models=(
        ModelSpec(
            "consul",
            scenarios,
            reference={"nodes": 3, "bootstrap_expect": "3"},
            explain=advice.explain,
            fixes=advice.fixes,
            facts=FACTS,
            emptied={"ephemeral": "all"},
            # A server that knows a leader, or is a member, may be a non-voter.
            rejoin_probes=r"autopilot/health|(?:list-peers|raft/configuration).*(?:true|Voter)",
        ),
    ),
    checks=checks,
    facts=network.facts,
    exempt={
        "network/idle-connections": "Raft's heartbeats and gossip keep the connections busy",
    },
    size=evident_size,
    findings=network.findings,
    grouping=grouping,
    membership=membership,
    newest_release=lambda node: "2.0",
    runbook=partial(read_runbook, __package__),
    rules=advice.RULES,
    denials=DENIALS,
    files=("consul.hcl", "*.hcl", "*.tf"),
    recognise=files.recognise,
    format=files.parse,
    templates=False,
    output=output.read_output,
    is_output=output.SENTENCES.match,
    special=inputs.special,
    state_commands="`consul operator raft list-peers -stale`",
    distribution=files.DISTRIBUTION,
    images=(OFFICIAL, bitnami.IMAGE, PROGRIUM, OTHER),
    programs=f"consul agent|{hashi_up.PROGRAM}|{run_consul.PROGRAM}",
    launch=launch,
    presumed=presumptions.presumed_server,
    reads_environment=False,
    tools=rf"consul (?!agent)\S+|consul-(?:template|k8s\S*|dataplane)|{SUBCOMMANDS}"
    rf"|{run_consul.PROGRAM} --client",
    tool=inputs.join_command,
    kinds=(puppet.KIND,),
    resource=puppet.agent,
    chart=charts.chart,
)
