"""Reads `patroni.yml` and the output of `patronictl show-config`, for `check patroni --config`."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from attrs import frozen

from splitbrain.configuration.conclusions import Choice, Configuration, Origin, Reader
from splitbrain.configuration.diagnostics import ContradictionError, UnknownValueError
from splitbrain.configuration.settings import (
    FALSE,
    Document,
    Setting,
    boolean,
    integer,
    refuse_misspelt,
    require_variables,
)

#: Found only in a node's settings file.
SIGN = re.compile(r"(?ms)\A(?=.*^postgresql:)(?=.*^(?:scope|restapi):)")
_DCS = "bootstrap.dcs."
_MODE = "watchdog.mode"
_MARGIN = "watchdog.safety_margin"
_INTEGERS = (
    "ttl",
    "loop_wait",
    "retry_timeout",
    "maximum_lag_on_failover",
    "primary_start_timeout",
)
_SWITCHES = ("synchronous_mode", "synchronous_mode_strict", "failsafe_mode")
#: The sections of a node's own file, which the dynamic configuration does not have.
_LOCAL = ("scope", "name", "bootstrap", "restapi", "watchdog", "tags")
#: The other names at the top of either text.
_SECTIONS = re.findall(
    r"\w+",
    """postgresql namespace log ctl citus etcd etcd3 consul zookeeper exhibitor kubernetes raft slots
    ignore_slots standby_cluster pause check_timeline synchronous_node_count maximum_lag_on_syncnode
    master_start_timeout master_stop_timeout primary_stop_timeout max_timelines_history
    member_slots_ttl""",
)
#: Settings that change a failover and are not modelled, with the values that do not.
_OMITTED = {
    "synchronous_node_count": ("1",),
    "check_timeline": FALSE,
    "pause": FALSE,
    "standby_cluster.host": (),
    "standby_cluster.restore_command": (),
    "tags.nofailover": FALSE,
    "tags.nosync": FALSE,
    "tags.nostream": FALSE,
    "tags.replicatefrom": (),
    "tags.failover_priority": ("1",),
}
_DEVICE = Choice(
    "watchdog_mode",
    {"automatic": "automatic (with a device)", "off": "off (without a device)"},
    "in automatic mode, Patroni uses a watchdog only if the host has one",
    "--set watchdog.mode",
)


@frozen(kw_only=True)
class PatroniFacts:
    """What the files and the pasted output say about one cluster."""

    #: The nodes' own files.
    files: Sequence[Document]
    #: The output of `patronictl show-config` is given, and replaces `bootstrap.dcs`.
    has_output: bool
    #: Each copy of the settings that all nodes share.
    dynamic: Sequence[Mapping[str, Setting]]
    #: The setting behind each parameter that the input gives and `--set` does not.
    settings: Mapping[str, Setting]

    @property
    def names(self) -> set[str]:
        """The names of the nodes."""
        return {file.settings["name"].text for file in self.files if "name" in file.settings}


def read_facts(documents: Sequence[Document], given: Mapping[str, Any]) -> PatroniFacts:
    """Raises ConfigurationError if a name is misspelt, or if the files disagree."""
    files = [d for d in documents if any(key.partition(".")[0] in _LOCAL for key in d.settings)]
    running = [document for document in documents if document not in files]
    # Only the node that bootstraps the cluster needs this section.
    dynamic = [_dynamic(d, "") for d in running] or [
        *filter(None, (_dynamic(d, _DCS) for d in files))
    ]
    found = {name: _agreed(name, dynamic) for name in (*_INTEGERS, *_SWITCHES) if name not in given}
    for parameter, name in (("watchdog_mode", _MODE), ("safety_margin", _MARGIN)):
        if parameter not in given:
            found[parameter] = _agreed(name, [file.settings for file in files])
    settings = {parameter: setting for parameter, setting in found.items() if setting}
    return PatroniFacts(files=files, has_output=bool(running), dynamic=dynamic, settings=settings)


def configure(documents: tuple[Document, ...], given: Mapping[str, Any]) -> Configuration:
    """Return the model's parameters. Raises ConfigurationError."""
    facts = read_facts(documents, given)
    parameters = {parameter: _value(setting) for parameter, setting in facts.settings.items()}
    origins = {parameter: Origin("read", str(s.place)) for parameter, s in facts.settings.items()}
    if len(facts.names) > 1:
        parameters["nodes"] = len(facts.names)
        origins["nodes"] = Origin("derived", "one for each name")
    is_open = "watchdog_mode" not in given and parameters.get("watchdog_mode") in (
        None,
        "automatic",
    )
    if is_open:
        parameters.pop("watchdog_mode", None)
        origins.pop("watchdog_mode", None)
    return Configuration(
        parameters,
        origins,
        open=(_DEVICE,) if is_open else (),
        warnings=tuple(_warnings(facts)),
        doubt="; ".join(dict.fromkeys(_doubts(facts))),
    )


def _dynamic(document: Document, prefix: str) -> dict[str, Setting]:
    """Return the settings that all nodes share, under their current names."""
    settings = document.settings.items()
    found = {key.removeprefix(prefix): s for key, s in settings if key.startswith(prefix)}
    if "master_start_timeout" in found:
        found.setdefault("primary_start_timeout", found.pop("master_start_timeout"))
    others = ("primary_stop_timeout", "maximum_lag_on_syncnode", *_INTEGERS, *_SWITCHES, *_OMITTED)
    unknown = {name: setting for name, setting in found.items() if name not in others}
    refuse_misspelt(unknown, {name: name for name in (*_INTEGERS, *_SWITCHES) if name not in found})
    return found


def _agreed(name: str, nodes: Sequence[Mapping[str, Setting]]) -> Setting | None:
    """Return a setting that the model cannot vary by node. Raises ConfigurationError."""
    found = [settings[name] for settings in nodes if name in settings]
    if found and (len(found) < len(nodes) or len({*map(_value, found)}) > 1):
        message = f"the files disagree on {name}, but the model has one value for all nodes"
        raise ContradictionError(message, *(setting.place for setting in found))
    return next(iter(found), None)


def _value(setting: Setting) -> int | bool | str:
    require_variables([setting])
    text = setting.text.lower()
    if setting.name == _MODE:
        # Patroni takes any other word for "off".
        modes = {"auto": "automatic", "automatic": "automatic", "require": "required"}
        return modes.get(text, "required" if text == "required" else "off")
    if text == "quorum":
        raise UnknownValueError(setting.place, "quorum commit is not modelled")
    return boolean(setting) if setting.name.endswith(_SWITCHES) else integer(setting)


def _doubts(facts: PatroniFacts) -> Iterator[str]:
    sources = [*facts.dynamic, *(file.settings for file in facts.files)]
    for name, harmless in _OMITTED.items():
        occurrences = [settings[name] for settings in sources if name in settings]
        for setting in occurrences:
            if setting.text and setting.text.lower() not in harmless:
                yield f"{name} ({setting.place}) changes the failover, and is not modelled"


def _warnings(facts: PatroniFacts) -> Iterator[str]:
    for setting in (s for file in facts.files for s in file.settings.values()):
        if setting.name in (*_INTEGERS, *_SWITCHES):
            yield f"{setting.place}: Patroni ignores {setting.name} here. Use `patronictl edit-config`."
    if not facts.has_output:
        yield (
            f"{facts.files[0].file}: bootstrap.dcs applies only when the cluster is created. For the"
            " values in force, add the output of `patronictl show-config` as another --config."
        )


def _knows(name: str) -> bool:
    return name.partition(".")[0] in (*_LOCAL, *_INTEGERS, *_SWITCHES, *_SECTIONS)


READER = Reader("Patroni", "patroni.yml", _knows, configure, "scope", ("restapi", "loop_wait"))
