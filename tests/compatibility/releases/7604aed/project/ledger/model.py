"""Ledger, an imaginary system with two models, as a third party would ship it."""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, durable, invariant, request
from splitbrain.configuration.conclusions import Choice, Membership
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import DEEP_SCENARIOS, NotSearched, Search
from splitbrain.configuration.schema import Schema, SettingSpec, derived, ignored
from splitbrain.configuration.settings import boolean, items
from splitbrain.configuration.system import CheckSpec, Fix, ModelSpec, SystemSpec


@frozen
class Server:
    id: Id
    acknowledged: bool = durable(False)
    on_disk: bool = durable(False)
    cached: bool = False
    up: bool = True


@invariant()
def one_writer(cluster):
    """At most one server acknowledges writes."""
    return sum(server.acknowledged for server in cluster) < 2


@invariant()
def writes_survive(cluster):
    """An acknowledged write is stored."""
    return all(s.on_disk or s.cached for s in cluster if s.acknowledged)


@invariant()
def cache_stays_warm(cluster):
    """An acknowledged write is cached."""
    return all(server.cached for server in cluster if server.acknowledged)


@invariant()
def majority_is_up(cluster):
    """A majority of the servers runs."""
    return 2 * sum(server.up for server in cluster) > len(cluster)


@frozen
class Ledger(Protocol):
    fsync: bool = True
    fencing: bool = True
    read_only: bool = False
    properties = (one_writer, writes_survive, cache_stays_warm, majority_is_up)

    def initial(self, id):
        return Server(id)

    @request()
    def write(self, s):
        if self.read_only or (self.fencing and s.id != self.processes()[0]):
            return ()
        return Outcome(evolve(s, acknowledged=True, on_disk=self.fsync, cached=True))


@frozen
class LedgerIndex(Ledger):
    pass


SCHEMA = Schema(
    [
        SettingSpec("members", items, ()),
        SettingSpec("log.fsync", boolean, True, aliases=("sync",), parameter="fsync"),
        SettingSpec("fencing", boolean, parameter="fencing", default=False, since={(2,): True}),
        SettingSpec("read.only", boolean, False, parameter="read_only"),
        SettingSpec("index", boolean, False),
        *ignored("no effect on replication", "port log.level password"),
    ]
)


def scenarios(values):
    properties = {
        "split-brain": ("one_writer",),
        "data-loss": ("cache_stays_warm", "writes_survive"),
        "availability": ("majority_is_up",),
    }
    yield Search("startup", properties, {"requests": 2})
    yield Search("node-down", properties, {"requests": 2, "crashes": 1})
    yield Search("restart", properties, {"requests": 2, "crashes": 1, "restarts": 1})
    for scenario in ("partition", *DEEP_SCENARIOS):
        if scenario != "pause":
            yield NotSearched(scenario, "servers do not communicate")


def checks(cluster, given):
    parameters = SCHEMA.resolve(cluster.servers, given)
    members = SCHEMA.common(cluster.servers, "members")
    spec = CheckSpec("ledger", cluster.place, parameters, hosts=members.value)
    if members.value:
        parameters["nodes"] = derived(len(members.value), "members", members.place)
    else:
        sizes = Choice("nodes", {2: "2", 3: "3"}, "members is not set", "--nodes", "server")
        spec = evolve(spec, unspecified=(sizes,))
    if len(members.value) == 1:
        spec = evolve(spec, single="a single server")
    index = SCHEMA.common(cluster.servers, "index").value
    return [spec, evolve(spec, model="ledger-index", subject="index")] if index else [spec]


def explain(spec, violation):
    if violation.property == "writes_survive":
        return Diagnostic(
            "ledger/no-fsync", "error", spec.location("fsync"), "a crash loses writes"
        )
    return None


def fixes(spec, values):
    yield Fix({"read_only": True}, "stop writing", spec.place)
    yield Fix({"nodes": values["nodes"] + 1}, "add a server", spec.place)
    yield Fix({"fsync": True}, "set log.fsync to true", spec.location("fsync"))
    yield Fix({"fencing": True}, "set fencing to true", spec.location("fencing"))


SYSTEM = SystemSpec(
    title="Ledger",
    keywords="ledger",
    schema=SCHEMA,
    models=(
        ModelSpec("ledger", scenarios, {}, explain, fixes),
        ModelSpec("ledger-index", scenarios, {}, explain, fixes, failover_required=True),
    ),
    checks=checks,
    membership=lambda node: Membership(peers=frozenset(SCHEMA.value(node, "members").value)),
    rules={"ledger/no-fsync": "Writes are acknowledged before they are on disk."},
    files=("ledger.yml",),
    recognise=lambda source: source.basename == "ledger.yml",
    format="yaml",
)
