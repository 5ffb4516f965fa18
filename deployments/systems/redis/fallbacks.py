"""The role that a start takes when it asks the sentinels for the master, and none answers.

The start commands are repeated with every request to a sentinel failing. That is safe if they then
start no server, or take the role from a file that a failover has rewritten.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from posixpath import basename

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.process import Process, Requests
from splitbrain.configuration.rules.assumptions import FORGETS, SEVERAL_FIRST_LEADERS
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Platform, Setting
from splitbrain.systems.redis.command import TOOLS
from splitbrain.systems.redis.denials import FALLS_BACK
from splitbrain.systems.redis.restarts import (
    ASKS_FOR_MASTER,
    ROLE_NAMES,
    after_failover,
    data_of_earlier_run,
    deciding_questions,
    directives,
    master_in,
    named_file,
    servers,
)
from splitbrain.systems.redis.roles import is_sentinel, master_of
from splitbrain.systems.redis.saved_roles import settings_path, unsaved_file
from splitbrain.systems.redis.settings import (
    FALLBACK,
    LEADS_UNANSWERED,
    MONITOR,
    is_placeholder,
    is_unresolved,
    named,
    words,
)

_RULE = "redis/start-fallback"
_KEEP_ROLE = (
    "Without an answer, keep the role that the server has saved in its own persistent settings"
    " file, or wait for a sentinel. Use a fixed master only at the first start."
)
#: The programs with which scripts test whether a sentinel is up.
_CLIENTS = re.compile(rf"{TOOLS}|nc|ncat|netcat|telnet")


@rule(FALLS_BACK)
def start_falls_back_to_stale_role(node: Node, sentinels: Sequence[Node]) -> Iterator[Diagnostic]:
    """After a stop of all nodes, a former master leads again, although it lacks later writes."""
    for line in named(node, FALLBACK):
        role, fix = words(line)
        yield Diagnostic(_RULE, "warning", line.place, _stale_role(node, role), fix)
    questions = deciding_questions(node)
    if not questions:
        return
    requests = _requests_to_sentinels(questions)
    started = _start(node, {}, requests)
    if not started or _keeps_saved_role(node, sentinels, requests):
        return
    message = _stale_role(node, _describe(node, started[0]))
    denies = FALLS_BACK
    # The restart of one node is then affected too.
    if all(_asks_own_node(node, each) for each in questions) or _may_ignore_answer(node, started):
        denies = FORGETS
    yield Diagnostic(_RULE, "warning", _place(questions), message, _KEEP_ROLE, denies=denies)


@rule(SEVERAL_FIRST_LEADERS)
def instances_start_as_masters(
    instances: Sequence[Node], sentinels: Sequence[Node]
) -> Iterator[Diagnostic]:
    """Instances start together, find no sentinel, and each becomes a master."""
    early = (node for node in instances if not _starts_in_turn(node, sentinels))
    leaders = {node: place for node in early if (place := _leads_unanswered(node))}
    masters = [node for node in instances if node in leaders or not master_of(node)]
    # A workload of unknown size stands for several pods.
    is_scaled = any(node.workload.kind and node.count is None for node in leaders)
    if not leaders or (len(masters) == 1 and not is_scaled):
        return
    node, place = next(iter(leaders.items()))
    cause = "the instances can start before the sentinels"
    fix = "Let only one instance become the master without an answer, and the others wait."
    if policy := node.workload.unordered:
        place = policy.place
        cause = f"with podManagementPolicy: {policy.text}, the pods start together"
        fix = (
            "Set podManagementPolicy: OrderedReady, and run a sentinel in each pod. Kubernetes"
            " accepts that only after `kubectl delete statefulset NAME --cascade=orphan`."
        )
    message = (
        f"{cause}, and if no sentinel answers, each can fall back to the role of master, so several"
        " masters accept writes"
    )
    yield Diagnostic(_RULE, "warning", place, message, fix, denies=SEVERAL_FIRST_LEADERS)


def _stale_role(node: Node, role: str) -> str:
    effect = "a former master can lead again, which discards the writes since the failover"
    if is_sentinel(node):
        effect = "this sentinel can monitor a former master, which leaves two masters"
    return (
        f"if no sentinel answers, as after a stop of all nodes, the start falls back to {role}, so"
        f" {effect}"
    )


def _describe(node: Node, server: Process) -> str:
    roles = _roles(server)
    if server.unknown or any(is_placeholder(master_in(line)) for line in roles):
        return "a role that the files do not determine"
    if not roles:
        return "the role of master"
    host = master_in(roles[-1])
    return "its own host as the master" if _is_own(node, host) else f"the master {host}"


def _is_own(node: Node, host: str) -> bool:
    return host.partition(".")[0] == node.workload.hostname


def _place(questions: Sequence[Process]) -> Place:
    return questions[0].argv[0].place


def _option(question: Process, name: str) -> str:
    return dict(pairwise(word.text for word in question.argv)).get(name, "")


def _requests_to_sentinels(questions: Sequence[Process]) -> Requests:
    """Select the questions, and every other client's request to their port, such as a ping."""
    ports = {"26379", *(_option(question, "-p") for question in questions)} - {""}

    def is_request(command: tuple[str, ...]) -> bool:
        if not _CLIENTS.fullmatch(basename(command[0])):
            return False
        if ASKS_FOR_MASTER.search(" ".join(command)):
            return True
        return any(word.rpartition(":")[2] in ports for word in command)

    return is_request


def _asks_own_node(node: Node, question: Process) -> bool:
    host = _option(question, "-h")
    if not host:
        return not _option(question, "-u")
    # The name of a StatefulSet, or of its Service, also leads to the other pods.
    is_service = host == node.workload.name and node.workload.platform is not Platform.KUBERNETES
    return is_service or is_local(host) or _is_own(node, host)


def _may_ignore_answer(node: Node, started: Sequence[Process]) -> bool:
    """Whether the role without an answer cannot be told from the node's usual one."""
    usual = {line.text for line in named(node, *ROLE_NAMES) if is_placeholder(master_in(line))}
    return any(
        server.unknown or usual & {line.text for line in _roles(server)} for server in started
    )


def _start(node: Node, saved: Mapping[str, str] | None, requests: Requests) -> list[Process]:
    """Return the node's servers that come up, or may, although the requests fail."""
    assert node.process and node.process.restart
    if saved is not None:
        saved = {**data_of_earlier_run(node), **saved}
    started = servers(node.process.restart(saved, unanswered=requests))
    # One script may start a sentinel and an instance, or several instances.
    alike = [each for each in started if each.unknown or _is_sentinel(each) == is_sentinel(node)]
    own = [each for each in alike if named_file(each) == named_file(node.process)] or alike
    return [each for each in own if each.unknown or not any(map(_lacks_host, _roles(each)))]


def _is_sentinel(server: Process) -> bool:
    return any(line.name.partition(" ")[0] == "sentinel" for line in directives(server))


def _roles(server: Process) -> list[Setting]:
    """Return the lines that name a master. A later `replicaof` replaces an earlier one."""
    roles: list[Setting] = []
    for line in directives(server):
        if line.name not in ROLE_NAMES:
            continue
        if line.name != MONITOR and not line.missing:
            roles = []
        if line.text.lower() != "no one":
            roles.append(line)
    return roles


def _lacks_host(line: Setting) -> bool:
    """With an empty answer in its place, a server exits, or is a replica that copies nobody."""
    if is_unresolved(line):
        return False
    arguments = [word for word in " ".join(words(line)).split() if word != '""']
    return len(arguments) < (4 if line.name == MONITOR else 2)


def _keeps_saved_role(node: Node, sentinels: Sequence[Node], requests: Requests) -> bool:
    """Whether the start takes the role from its own file, or from that of its pod's sentinel."""
    owners = [node, *(other for other in sentinels if _reads_file_of(node, other))]
    return any(_follows_file(node, owner, requests) for owner in owners)


def _follows_file(node: Node, owner: Node, requests: Requests) -> bool:
    if unsaved_file(owner):
        return False
    path = settings_path(owner)
    for text, expected in after_failover(owner, path):
        for server in _start(node, {path: text}, requests):
            roles = _roles(server)
            if server.unknown or any(line.missing for line in roles):
                return False
            if {master_in(line) for line in roles} != expected:
                return False
    return True


def _reads_file_of(node: Node, sentinel: Node) -> bool:
    if is_sentinel(node) or not _share_pod(node, sentinel):
        return False
    path = settings_path(sentinel)
    return bool(path) and node.storage(path).source == sentinel.storage(path).source


def _share_pod(node: Node, other: Node) -> bool:
    return (node.place, node.workload.hostname) == (other.place, other.workload.hostname)


def _starts_in_turn(node: Node, sentinels: Sequence[Node]) -> bool:
    """Whether each later pod finds the sentinel of the first."""
    if node.workload.unordered:
        return False
    if node.volume:
        return True
    is_ordered = node.workload.kind == "StatefulSet"
    return is_ordered and any(_share_pod(node, sentinel) for sentinel in sentinels)


def _leads_unanswered(node: Node) -> Place | None:
    """Return where the first start asks for the master, if it may become one without an answer."""
    for line in named(node, LEADS_UNANSWERED):
        return line.place
    if not any(map(is_unresolved, named(node, *ROLE_NAMES))):
        return None
    questions = deciding_questions(node, is_first_start=True)
    if not questions:
        return None
    for server in _start(node, None, _requests_to_sentinels(questions)):
        if all(_may_name_itself(node, line) for line in _roles(server)):
            return _place(questions)
    return None


def _may_name_itself(node: Node, line: Setting) -> bool:
    """Whether a script may omit `replicaof` because it has fallen back to its own address."""
    host = master_in(line)
    is_conditional = any(f"${{{name}}}" not in line.text for name in line.missing)
    # The result of looking up a fixed name is the same on every node.
    is_unknown = bool(re.fullmatch(r"\$\{(?!address_of_)\w+\}", host))
    return is_conditional and (is_unknown or _is_own(node, host))
