"""Settings outside the models that are known to break clusters, declared as tables."""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Denial, Diagnostic
from splitbrain.configuration.rules.assumptions import DENIALS, ONLY_DELAYS, UNDECLARED
from splitbrain.configuration.rules.inputs import require_address, require_comparable, require_known
from splitbrain.configuration.rules.runner import run
from splitbrain.configuration.settings import Setting, unfilled

HARMFUL = "settings/harmful"
DIFFER = "settings/nodes-differ"
SHORT_TIMEOUT = "settings/short-timeout"
Lookup = Callable[[Node, str], Setting | None]
_MILLISECONDS = {"": 1, "ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000}


@frozen
class Pitfall:
    """Harmful values of some settings."""

    #: Separated by spaces.
    names: str
    #: Gets the `plain` value.
    test: Callable[[str], object]
    consequence: str
    fix: str = "Use the default."
    rule: str = HARMFUL
    #: See `Diagnostic.denies`.
    denies: Denial | None = None
    #: The value is an address, which the platform may assign.
    is_address: bool = False


@frozen
class Agreement:
    """A setting that all nodes need alike."""

    name: str
    #: The value on a node that omits it, if that is known.
    default: str | None
    consequence: str
    #: See `Diagnostic.denies`.
    denies: Denial | None = None


def by_name(node: Node, name: str) -> Setting | None:
    """Return a setting that has one spelling."""
    return node.document.settings.get(name)


def plain(setting: Setting | None) -> str:
    """Return a value in lower case without quotes, or "" if it is unset or unresolved.

    A rule that needs the value uses `inputs.known_text`, so that it is not skipped silently.
    """
    if not setting or setting.missing or unfilled(setting.text) or re.search("[${]", setting.text):
        return ""
    return setting.text.strip(" \"'").lower()


def one_of(*texts: str) -> Callable[[str], bool]:
    """Match these values."""
    return lambda text: text in texts


def amount(text: str) -> int:
    """Return a number, or a duration with a unit in milliseconds; 0 for any other text."""
    match = re.fullmatch(r"([0-9]{1,18})(ms|[smh]?)", text)
    return int(match[1]) * _MILLISECONDS[match[2]] if match else 0


def below(limit: int) -> Callable[[str], bool]:
    """Match a positive `amount` below a limit."""
    return lambda text: 0 < amount(text) < limit


def short_timeout(names: str, limit: int, effect: str) -> Pitfall:
    """Declare timeouts or retry counts that are too low below a limit."""
    return Pitfall(names, below(limit), f"a short pause {effect}", rule=SHORT_TIMEOUT)


def long_timeout(names: str) -> Pitfall:
    """Declare failure detection timeouts, in milliseconds, that are too long above two minutes."""
    return Pitfall(
        names,
        lambda text: amount(text) > 120_000,
        "a failover waits for minutes",
        denies=ONLY_DELAYS,
    )


def harmful(
    nodes: Iterable[Node], pitfalls: Sequence[Pitfall], find: Lookup = by_name
) -> Iterator[Diagnostic]:
    """Warn about each harmful value. Each setting of each node is a rule of its own."""
    for node in nodes:
        for pitfall in pitfalls:
            denies = pitfall.denies or DENIALS.get(pitfall.rule, UNDECLARED)
            for name in pitfall.names.split():
                check = partial(_value_is_harmful, node, name, pitfall, find)
                yield from run(f"{name} has a harmful value", denies, check)


def _value_is_harmful(
    node: Node, name: str, pitfall: Pitfall, find: Lookup
) -> Iterator[Diagnostic]:
    setting = find(node, name)
    if pitfall.is_address:
        require_address(node, setting)
    else:
        require_known(setting)
    text = plain(setting)
    if setting and text and pitfall.test(text):
        message = f"{name} is {text}, so {pitfall.consequence}"
        yield Diagnostic(
            pitfall.rule, "warning", setting.place, message, pitfall.fix, denies=pitfall.denies
        )


def disagreements(
    nodes: Sequence[Node], agreements: Iterable[Agreement], find: Lookup = by_name
) -> Iterator[Diagnostic]:
    """Warn about each setting that has several values. Each setting is a rule of its own."""
    for agreement in agreements:
        denies = agreement.denies or DENIALS[DIFFER]
        check = partial(_nodes_disagree, nodes, agreement, find)
        yield from run(f"nodes disagree on {agreement.name}", denies, check)


def _nodes_disagree(
    nodes: Sequence[Node], agreement: Agreement, find: Lookup
) -> Iterator[Diagnostic]:
    settings = [find(node, agreement.name) for node in nodes]
    if agreement.default is None:
        settings = [setting for setting in settings if setting]
    values = {plain(s) if s else agreement.default or "" for s in settings} - {""}
    if len(values) <= 1:
        require_comparable(settings)
        return
    first, *others = dict.fromkeys(s.place for s in settings if s)
    message = (
        f"{agreement.name} differs between nodes ({', '.join(sorted(values))}), so"
        f" {agreement.consequence}"
    )
    fix = "Give all nodes one value."
    yield Diagnostic(DIFFER, "warning", first, message, fix, tuple(others), denies=agreement.denies)


def mixed_versions(
    nodes: Iterable[Node], parts: int, consequence: str, denies: Denial
) -> Iterator[Diagnostic]:
    """Warn if the versions of the nodes differ in their first `parts` numbers."""
    check = partial(_versions_differ, list(nodes), parts, consequence, denies)
    yield from run("versions differ between nodes", denies, check)


def _versions_differ(
    nodes: Sequence[Node], parts: int, consequence: str, denies: Denial
) -> Iterator[Diagnostic]:
    versions = {
        node.workload.release[:parts]: version
        for node in nodes
        if (version := node.workload.version) and re.match(r"v?\d+\.\d", version.text)
    }
    if len(versions) > 1:
        old = versions[min(versions)]
        new = versions[max(versions)]
        message = f"the nodes run versions {old.text} and {new.text}, so {consequence}"
        yield Diagnostic(
            DIFFER,
            "warning",
            old.place,
            message,
            "Finish the upgrade.",
            (new.place,),
            denies=denies,
        )
    else:
        images = [n.process.image for n in nodes if n.process and n.process.image]
        tags = [evolve(image, value=image.text.rpartition(":")[2]) for image in images]
        require_comparable(tags)
