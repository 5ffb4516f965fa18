"""Decides from the replication mode of each RocketMQ group which model checks it."""

from collections.abc import Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.settings import require_variables
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.rocketmq.releases import TRIMMED
from splitbrain.systems.rocketmq import brokers, quorums, wording
from splitbrain.systems.rocketmq.facts import ServerGroup, modes, read_facts
from splitbrain.systems.rocketmq.settings import DLEDGER_MODE, NAME, SCHEMA, RocketmqServer
from splitbrain.traces.characters import printable


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return the checks of all groups. `--nodes` counts brokers if there are any."""
    facts = read_facts(cluster, given)
    specs = [_named(_check(group, facts.controllers), group) for group in facts.broker_groups]
    if not (specs and "nodes" in given):
        specs += [_named(quorums.controllers(group), group) for group in facts.controller_groups]
    models = {spec.model for spec in specs}
    if cluster.model == "rocketmq" and cluster.model in models and len(models) > 1:
        raise wording.mixed_groups(cluster.place)
    if len(specs) > 1 and cluster.model:
        return [evolve(spec, subject=spec.subject or f"group {spec.name}") for spec in specs]
    return specs


def _named(spec: CheckSpec, group: ServerGroup) -> CheckSpec:
    warnings = dict.fromkeys(warning for server in group.servers for warning in server.discarded())
    return evolve(spec, name=printable(group.name), diagnostics=(*spec.diagnostics, *warnings))


def _check(group: ServerGroup, controllers: Sequence[RocketmqServer]) -> CheckSpec:
    if group.name:
        require_variables(filter(None, (server.node.workload.replicas for server in group.servers)))
    mode = modes(group.servers[0])
    for server in group.servers:
        if len(modes(server)) > 1:
            raise wording.both_modes(server)
        if modes(server) != mode:
            raise wording.other_mode(server, group)
    if DLEDGER_MODE in mode:
        return quorums.dledger(group)
    _require_one_name(group)
    return brokers.controlled(group, controllers) if mode else brokers.master_slave(group)


def _require_one_name(group: ServerGroup) -> None:
    names = {s.value: s for server in group.servers if (s := SCHEMA.find(server.node, NAME))}
    if len(names) > 1 and any(not s.version or s.predates(TRIMMED) for s in group.servers):
        place = next(setting.place for name, setting in names.items() if name != group.name)
        raise wording.untrimmed_name(place)
