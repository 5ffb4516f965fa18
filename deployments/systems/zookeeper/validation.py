"""Settings on which a server refuses to start (QuorumPeerConfig)."""

import re
from collections.abc import Iterator

from splitbrain.configuration.container import MAX_REPLICAS
from splitbrain.configuration.diagnostics import Diagnostic, InputError, UnknownValueError, refusal
from splitbrain.configuration.rules.assumptions import APART, SEARCHED, UNSTABLE
from splitbrain.configuration.rules.inputs import require_known
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting, unfilled
from splitbrain.systems.zookeeper.inputs import MEMBERSHIP
from splitbrain.systems.zookeeper.members import number, refused
from splitbrain.systems.zookeeper.servers import ZooServer, ignored_list

_INTEGERS = """tickTime initLimit syncLimit clientPort secureClientPort observerMasterPort electionAlg
maxClientCnxns minSessionTimeout maxSessionTimeout autopurge.snapRetainCount autopurge.purgeInterval
clientPortListenBacklog connectToLearnerMasterLimit"""
#: Older versions read anything but `true` as false.
_BOOLEANS = """quorumListenOnAllIPs syncEnabled sslQuorum portUnification localSessionsEnabled
localSessionsUpgradingEnabled multiAddress.enabled quorum.auth.enableSasl"""
_MAY_NOT_START = "zookeeper/may-not-start"
_SPACED_NUMBER = re.compile(r"\d\s+(?:[:;]|$)|[:;]\s+\d")
_WORDS = {
    "standaloneEnabled": ("true", "false"),
    "reconfigEnabled": ("true", "false"),
    "peerType": ("participant", "observer"),
}


def validate(server: ZooServer) -> list[Diagnostic]:
    """Raise InputError if the server does not start. Return warnings if that depends on more."""
    known = {
        name: setting
        for name, setting in server.settings.items()
        if not setting.missing and not unfilled(server.text(name))
    }
    integers = {n: number(known[n], server.text(n)) for n in _INTEGERS.split() if n in known}
    for name, words in _WORDS.items():
        if name in known and server.text(name).lower() not in words:
            raise refused(known[name].place, f"{name} is neither {' nor '.join(words)}")
    _check_timeouts(server, integers)
    _check_list(server)
    _check_sasl(server)
    for name in ("clientPort", "secureClientPort"):
        if not 0 <= integers.get(name, 0) <= 65535:
            raise refused(known[name].place, f"{name} is out of range")
    entries = server.listed.entries
    own = [entry for id, entry in entries.items() if server.id in (None, id)]
    ports = {entry.client_port for entry in own}
    if "clientPort" in integers and ports and ports.isdisjoint({None, integers["clientPort"]}):
        raise refused(
            known["clientPort"].place, "clientPort differs from the client port in server.N"
        )
    if integers.get("electionAlg", 3) != 3:
        claim = "{}: 3.6 and later do not start, and only 3 is modelled"
        raise refusal(known["electionAlg"].place, "electionAlg is not 3", "Remove the line.", claim)
    return [
        *_doubts(server),
        *_ignored_variable(server),
        *_quorum_timeout_is_short(server, integers),
    ]


@rule(UNSTABLE)
def _quorum_timeout_is_short(server: ZooServer, integers: dict[str, int]) -> Iterator[Diagnostic]:
    """A slow disk or a pause breaks the quorum.

    The limits are those of the official image, the shortest in common use.
    """
    if server.standalone:
        return
    for name, least in (("initLimit", 10000), ("syncLimit", 4000)):
        if 0 < (time := integers.get(name, 0) * integers.get("tickTime", 0)) < least:
            message = f"{name} ticks last {time} ms, so a slow disk or a pause breaks the quorum"
            place = server.settings[name].place
            fix = "Use tickTime=2000, initLimit=10, syncLimit=5."
            yield Diagnostic("zookeeper/short-timeout", "warning", place, message, fix)
    require_known(*map(server.settings.get, ("tickTime", "initLimit", "syncLimit")))


def _is_whole_file(server: ZooServer) -> bool:
    return not {"dataDir", "tickTime", "clientPort"}.isdisjoint(server.settings)


def _check_timeouts(server: ZooServer, integers: dict[str, int]) -> None:
    limits = () if server.standalone else ("initLimit", "syncLimit")
    for name in ("tickTime", *limits):
        if integers.get(name, 1) <= 0:
            raise refused(server.settings[name].place, f"{name} is not positive")
    for name in limits:
        if name not in server.settings and _is_whole_file(server):
            raise refused(server.place, f"{name} is not set", "Set initLimit=10 and syncLimit=5.")
    bounds = {
        n: integers[n]
        for n in ("minSessionTimeout", "maxSessionTimeout")
        if integers.get(n, -1) != -1
    }
    tick = integers.get("tickTime")
    if tick and bounds.get("minSessionTimeout", 2 * tick) > bounds.get(
        "maxSessionTimeout", 20 * tick
    ):
        problem = (
            "minSessionTimeout (default: 2 ticks) exceeds maxSessionTimeout (default: 20 ticks)"
        )
        raise refused(server.settings[min(bounds)].place, problem)


def _ignored_variable(server: ZooServer) -> Iterator[Diagnostic]:
    """Raises UnknownValueError if the start script of an unknown image may apply the list."""
    process = server.node.process
    image = server.node.image
    if not (process and (variable := ignored_list(server))):
        return
    stock = (directory := server.settings.get("dataDir")) and directory.form == "image"
    if process.image and not (stock or process.overrides_entrypoint or (image and image.complete)):
        message = f"the image's start script may add the servers in {variable.name} to its file"
        raise UnknownValueError(variable.place, message, "List them in the file.")
    message = (
        f"{variable.name} has no effect with this image and file, so the server runs standalone"
    )
    fix = "List the servers in the image's own variable, or in the mounted zoo.cfg."
    yield Diagnostic("zookeeper/standalone", "warning", variable.place, message, fix)


def _check_sasl(server: ZooServer) -> None:
    for name, needed in (
        ("serverRequireSasl", "learnerRequireSasl"),
        ("learnerRequireSasl", "enableSasl"),
    ):
        own, other = (server.text(f"quorum.auth.{key}").lower() for key in (name, needed))
        if own == "true" and other in ("", "false"):
            place = server.settings[f"quorum.auth.{name}"].place
            raise refused(place, f"quorum.auth.{name} is on without quorum.auth.{needed}")


def _check_list(server: ZooServer) -> None:
    entries = server.listed.entries
    voters = server.listed.voters
    # Older releases ignore the setting.
    distributed = server.text("standaloneEnabled").lower() == "false" and server.release >= (3, 5)
    observers = [entry for entry in entries.values() if not entry.votes]
    if observers and len(voters) < (1 if distributed else 2):
        raise refused(
            observers[0].place, "there are observers without a quorum", "List three voters."
        )
    if distributed and not voters:
        place = server.settings["standaloneEnabled"].place
        raise refused(place, "standaloneEnabled is false and no server is listed")
    if len(entries) > MAX_REPLICAS:
        raise InputError(server.place, f"more than {MAX_REPLICAS} servers are not supported")
    if server.myid and (distributed or not server.standalone) and server.id not in entries:
        raise refused(server.myid.place, f"myid {server.id} is not in the server list")
    if (oracle := server.settings.get("oraclePath")) and (len(voters) == 2 or server.listed.groups):
        raise UnknownValueError(
            oracle.place,
            "oraclePath replaces the quorum rule and is not modelled: if the oracle files of two"
            " servers say 1 at once, both lead",
        )


def _doubts(server: ZooServer) -> Iterator[Diagnostic]:
    yield from _data_directory_is_not_set(server)
    yield from _intended_observer_votes(server)
    for name, line in server.settings.items():
        if name in _BOOLEANS.split():
            yield from _switch_is_no_boolean(server, name)
        if name.startswith(MEMBERSHIP):
            if _SPACED_NUMBER.search(str(line.value)) and server.release >= (3, 5):
                raise refused(line.place, f"{name} has white space around a number", "Remove it.")
            yield from _number_has_white_space(name, line)
            yield from _server_has_several_addresses(server, name)


@rule(APART)
def _data_directory_is_not_set(server: ZooServer) -> Iterator[Diagnostic]:
    """A server exits without dataDir."""
    if _is_whole_file(server) and "dataDir" not in server.settings:
        message = "dataDir is not set, so ZooKeeper does not start unless something adds it"
        yield Diagnostic(_MAY_NOT_START, "warning", server.node.place, message, "Set dataDir.")


@rule(SEARCHED)
def _intended_observer_votes(server: ZooServer) -> Iterator[Diagnostic]:
    """The quorum is larger than intended, because the list overrides peerType."""
    own = server.own_line
    if own and own.votes and server.text("peerType").lower() == "observer":
        message = f"peerType is observer, but server.{server.id} lacks :observer, so it votes"
        yield Diagnostic("zookeeper/observers", "warning", own.place, message, "Add :observer.")


@rule(APART)
def _switch_is_no_boolean(server: ZooServer, name: str) -> Iterator[Diagnostic]:
    """Current versions exit on a switch that is neither true nor false."""
    line = server.settings[name]
    require_known(line)
    if server.text(name).lower() not in ("true", "false"):
        message = f"{name} is neither true nor false, which current versions reject"
        yield Diagnostic(_MAY_NOT_START, "warning", line.place, message)


@rule(APART)
def _number_has_white_space(name: str, line: Setting) -> Iterator[Diagnostic]:
    """Since 3.5, a server may exit on such a line of its list."""
    if _SPACED_NUMBER.search(str(line.value)):
        message = f"white space around a number in {name}: ZooKeeper 3.5 and later may not start"
        yield Diagnostic(_MAY_NOT_START, "warning", line.place, message, "Remove it.")


@rule(APART)
def _server_has_several_addresses(server: ZooServer, name: str) -> Iterator[Diagnostic]:
    """A server exits on a line with several addresses, unless they are enabled."""
    line = server.settings[name]
    if "|" in line.text and server.text("multiAddress.enabled").lower() != "true":
        message = f"{name} has several addresses, which ZooKeeper rejects by default"
        fix = "Start it with -Dzookeeper.multiAddress.enabled=true."
        yield Diagnostic(_MAY_NOT_START, "warning", line.place, message, fix)
