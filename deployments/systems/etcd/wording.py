"""The sentences of an etcd check: its open values, its assumptions, and why it has no verdict."""

from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.settings import Guess
from splitbrain.systems.etcd import releases
from splitbrain.systems.etcd.facts import STATE, TOKEN, EtcdFacts
from splitbrain.systems.etcd.grouping import lacks_environment_file
from splitbrain.systems.etcd.members import EtcdServer
from splitbrain.systems.etcd.output import ENDPOINT_STATUS
from splitbrain.systems.etcd.settings import ENVIRONMENT_FILE

ANY_SIZE = Choice(
    "nodes",
    {size: str(size) for size in (2, 3, 4, 5)},
    "the members come from a discovery service",
    "--nodes",
    "member",
    "larger clusters behave like 4 or 5 members",
)
ANY_CONTROL_PLANE = evolve(ANY_SIZE, why="kubeadm runs a member on each control plane node")
ANY_STATE = Choice(
    "existing", {"false": "false", "true": "true"}, f"{STATE} is unresolved", "--set existing="
)


def single_member(facts: EtcdFacts) -> str:
    """The sentence that replaces the table of a cluster with one member."""
    sentence = "one member: no replica and no failover"
    if facts.is_from_output:
        return sentence
    return f"{sentence} (members added later appear only in `etcdctl member list`)"


def assumptions(facts: EtcdFacts) -> tuple[str, ...]:
    """What the table takes for granted, each sentence once."""
    sentences = list(_about_members(facts))
    for seat in facts.seats:
        sentences += _about_server(facts, seat.server)
    return (*dict.fromkeys(sentences), *releases.assumptions(facts.versions))


def _about_members(facts: EtcdFacts) -> Iterator[str]:
    if not facts.has_all_seats:
        yield "all members have these settings and form one cluster"
    elif others := [seat.name for seat in facts.seats if seat.listed and not seat.present]:
        yield f"the members that are not in the files ({', '.join(others)}) have the same settings"
        if neighbours := ", ".join(facts.absent_neighbours):
            yield Guess(f"other files run {neighbours} on the same network", "members/other-files")
    if variable := facts.shared_address:
        yield Guess(f"{variable} has another value for each member", "members/own-value")


def _about_server(facts: EtcdFacts, server: EtcdServer) -> Iterator[str]:
    kind = server.node.document.format
    if server.node.fragment:
        yield f"default flags and persistent storage; `etcdctl {kind}` does not show them"
    if kind == ENDPOINT_STATUS:
        yield "the endpoints are all the members, as with `etcdctl endpoint status --cluster`"
    if kind == ENVIRONMENT_FILE:
        yield "no flag overrides the environment file"
    if server.discovery and facts.has_all_seats:
        yield "the discovery service lists exactly these members"
    if not server.resolved("name", "initial-cluster", TOKEN):
        yield "placeholders give each member its own name, and all the same list and token"
    if lacks_environment_file(server.node) and not server.resolved("name"):
        yield Guess(
            "the absent EnvironmentFile only sets the variables that the unit names",
            "files/absent-environment",
        )
    if place := server.wiped():
        yield Guess(
            f"the command at {place} deletes the data only before the first start",
            "script/first-start",
        )
    if server.is_misnamed:
        yield Guess(
            "the hosts have the names in initial-cluster, not those in the inventory",
            "ansible/host-names",
        )
    if server.text(STATE) == "existing":
        yield f"members with {STATE}=existing have already joined the cluster"


def joins_unlisted_cluster(server: EtcdServer) -> UnknownValueError:
    message = "this member joins an existing cluster, but lists no other member"
    return UnknownValueError(server.place(STATE), message, "Check `etcdctl member list`.")


def absent_environment_file(server: EtcdServer) -> UnknownValueError:
    message = "the unit's EnvironmentFile is not among the files, and may list other members"
    return UnknownValueError(server.node.place, message, "Put it beside the unit.")


def unknown_replicas(place: Place) -> UnknownValueError:
    message = "the number of replicas is unknown, and each would form a cluster of its own"
    return UnknownValueError(place, message)


def disaster_recovery(server: EtcdServer) -> UnknownValueError:
    return UnknownValueError(
        server.place("disaster-recovery"),
        "with disaster recovery, a member that restarts without a healthy quorum replaces"
        " its data with the last snapshot; this can lose writes and is not modelled",
    )


def no_complete_list(joiner: EtcdServer) -> UnknownValueError:
    message = "no member that joined lists all the others, so the membership is unknown"
    return UnknownValueError(joiner.place(), message, "Add the output of `etcdctl member list`.")
