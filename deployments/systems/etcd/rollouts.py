"""The readiness probe and preStop hook of an etcd member, which decide the effect of a rollout."""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError, Place
from splitbrain.configuration.rules.assumptions import FORGETS
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.systems.etcd.settings import SCHEMA

#: These need a leader. `/livez`, `/health?serializable=true` and the other checks of `/readyz` do not.
REJOIN_PROBES = (
    r"endpoint health|cluster-health|/health(?![\w/.-])(?!\S*serializable=true)"
    r"|/readyz(?:/linearizable_read)?(?![\w/.-])(?!\S*exclude=linearizable_read)"
)
#: Bitnami's variable that turns its hook off. The values of its chart are read into it.
NO_HOOK = "disable-prestop"
_REMOVAL = re.compile(r"(?m)^[^#\n]*(?:\bmember +remove\b|/opt/bitnami/scripts/etcd/prestop\.sh)")
_SCRIPT = re.compile(r"/\S+\.sh\b")
_NO_CHART_HOOK = (
    "the chart has no preStop hook, as since version 11; for an earlier one, use"
    " --set remove_on_stop=true"
)


def stop_hook(nodes: Sequence[Node]) -> Iterator[tuple[str, Value]]:
    """Yield the fact `remove_on_stop`, unless no member has such a hook."""
    for node in nodes:
        if node.fragment:
            continue
        switch = SCHEMA.find(node, NO_HOOK)
        if switch and not switch.missing and SCHEMA.value(node, NO_HOOK).value:
            continue
        is_chart = node.document.format == "chart"
        if place := switch.place if switch and is_chart else _removal(node):
            yield "remove_on_stop", derived(True, "the preStop hook removes the member", place)
            return
        if is_chart:
            yield "remove_on_stop", assumed(False, _NO_CHART_HOOK)
            return


@rule(FORGETS)
def stop_hook_removes_member(node: Node) -> Iterable[Diagnostic]:
    """A restarted member is no longer in the cluster. The searches cover a hook that can be read."""
    if node.process and not _removal(node):
        for word in node.process.before_stop:
            for path in _SCRIPT.findall(word.text):
                node.process.files.read(path)
    return ()


def _removal(node: Node) -> Place | None:
    """Return the hook, if it or a script that it names removes the member."""
    if not (node.process and (words := node.process.before_stop)):
        return None
    texts = [" ".join(str(word.value) for word in words)]
    for path in _SCRIPT.findall(texts[0]):
        with suppress(InputError):  # `stop_hook_removes_member` reports it.
            if source := node.process.files.read(path):
                texts.append(source.text)
    return words[-1].place if any(map(_REMOVAL.search, texts)) else None
