"""etcd's settings, under their flag names, and its YAML and environment files."""

import re
from collections.abc import Iterable, Mapping
from functools import partial

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError, UnknownValueError, refusal
from splitbrain.configuration.formats.registry import PARSERS
from splitbrain.configuration.formats.tree import load
from splitbrain.configuration.process import Files
from splitbrain.configuration.schema import Schema, SettingSpec, choice, ignored
from splitbrain.configuration.settings import Document, Setting, boolean, integer
from splitbrain.configuration.sources import Source
from splitbrain.traces.characters import printable

FLAG = "flag"
VARIABLE = "variable"
ENVIRONMENT_FILE = "lines"
DISCOVERY = ("discovery", "discovery-srv", "discovery-token")

_VARIABLES = re.compile(r"(?:^|[\r\n])[ \t]*(?:export )?(ETCD_\w+)[ \t]*=")
_KEYS = re.compile(r"(?:^|[\r\n])([a-z-]+):")
_JSON_KEYS = re.compile(r'"([a-z-]+)"\s*:')
_SERVER_ONLY = {"initial-cluster", "listen-peer-urls", "listen-client-urls", "force-new-cluster"}


def flag_name(name: str) -> str:
    """Return the flag for a variable such as ETCD_DATA_DIR."""
    return name[5:].lower().replace("_", "-") if name.startswith("ETCD_") else name


refused = partial(refusal, claim="{}: etcd does not start")


def _switch(setting: Setting) -> bool:
    """Flags and variables follow Go's ParseBool; the file follows YAML 1.1."""
    if setting.form not in (FLAG, VARIABLE):
        return boolean(setting)
    if not re.fullmatch(r"[01tTfF]|[tT]rue|TRUE|[fF]alse|FALSE", setting.text):
        problem = f"invalid boolean value {setting.text!r} for {setting.name}"
        raise refused(setting.place, problem, "Write true or false.")
    return setting.text[0] in "1tT"


SCHEMA = Schema(
    [
        SettingSpec("name", default="default", partial=True),
        SettingSpec("initial-cluster", partial=True),
        SettingSpec("initial-cluster-token", default="etcd-cluster", partial=True),
        SettingSpec("initial-cluster-state", default="new", partial=True),
        SettingSpec("initial-advertise-peer-urls", default="http://localhost:2380", partial=True),
        SettingSpec("listen-peer-urls", default="http://localhost:2380", partial=True),
        *(SettingSpec(name, partial=True) for name in (*DISCOVERY, "data-dir", "wal-dir")),
        SettingSpec("force-new-cluster", _switch, False, parameter="force_new_cluster"),
        SettingSpec("unsafe-no-fsync", _switch, False, parameter="unsafe_no_fsync"),
        SettingSpec("pre-vote", _switch, False, {(3, 5): True}, parameter="pre_vote"),
        SettingSpec("strict-reconfig-check", _switch, True, partial=True),
        SettingSpec("heartbeat-interval", integer, 100, partial=True),
        SettingSpec("election-timeout", integer, 1000, partial=True),
        SettingSpec("proxy", choice("off", "on", "readonly"), "off"),
        SettingSpec("disaster-recovery", boolean, False),
        SettingSpec("disable-prestop", boolean, partial=True),
        *ignored("safety is checked under any timing", "initial-election-tick-advance raft-*"),
        *ignored("learners are in no quorum", "max-learners"),
        *ignored(
            "snapshots and compaction preserve committed data",
            "snapshot-* max-snapshots max-wals auto-compaction-* compaction-* backend-* bootstrap-*",
        ),
        *ignored("the backend is assumed to stay below its quota", "quota-backend-bytes"),
        *ignored("detects corruption but does not prevent it", "corrupt-* compact-hash-*"),
        *ignored("optional features do not change quorums", "experimental-* feature-gates"),
        *ignored(
            "members are assumed to authenticate each other",
            "peer-* client-* cert-file key-file ca-file trusted-ca-file auto-tls tls-* cipher-suites"
            " self-signed-cert-validity auth-* bcrypt-cost host-whitelist cors root-password*",
        ),
        *ignored(
            "has no part in elections or replication",
            "advertise-client-urls listen-client-* listen-metrics-urls metrics debug log* enable-*"
            " grpc-* max-* proxy-* discovery-* distributed-tracing-* downgrade-check-time socket-*"
            " memory-mlock v2-deprecation warning-* watch-* unsupported-arch ver version",
        ),
        *ignored(
            "of Bitnami's scripts, only the preStop hook and the rejoin after it are modelled",
            "on-k8s cluster-domain start-from-snapshot init-snapshot* disable-*",
        ),
    ],
    flag_name,
)


def joins(setting: Setting | None) -> bool:
    """Whether initial-cluster-state is `existing`."""
    if setting and setting.text not in ("new", "existing"):
        problem = f"unexpected initial-cluster-state {setting.text!r}"
        raise refused(setting.place, problem, "Write new or existing.")
    return bool(setting and setting.text == "existing")


def from_variables(variables: Iterable[Setting]) -> dict[str, Setting]:
    """Return the settings that ETCD_* variables give. An empty variable is unset."""
    return {
        flag_name(variable.name): evolve(variable, name=flag_name(variable.name), form=VARIABLE)
        for variable in variables
        if re.fullmatch(r"ETCD_[A-Z0-9_]+", variable.name) and (variable.value or variable.missing)
    }


def recognise(source: Source) -> bool:
    """Whether a text is a server's configuration file or environment file."""
    names = {*_KEYS.findall(source.text)}
    if source.text.lstrip().startswith("{") and _SERVER_ONLY & {*_JSON_KEYS.findall(source.text)}:
        names = {key for root in load(source) for key in root.entries}
    if not re.search(r"\.ya?ml$", source.basename):
        names |= {*map(flag_name, _VARIABLES.findall(source.text))}
    return bool(names & _SERVER_ONLY)


def parse(source: Source, environ: Mapping[str, str], files: Files) -> Document:
    """Parse a configuration file or an environment file."""
    source = evolve(source, text=re.sub(r"\r\n?", "\n", source.text))
    if not _VARIABLES.search(source.text):
        return _configuration_file(source)
    # In a template, NAME=${NAME} takes the value of whoever renders it.
    text = re.sub(r"(?m)^(\w+)(=.*\$\{)\1\}", r"\1\2GIVEN_\1}", source.text)
    source = evolve(source, text=text)
    variables = PARSERS["lines"](source, environ, files).settings.values()
    settings = from_variables(map(_with_placeholders, variables))
    options = [variable for variable in variables if re.match(r"\s*--?[a-z]", variable.text)]
    if other := settings.get("config-file") or next(iter(options), None):
        message = f"{other.name} can override the other variables in this file"
        raise UnknownValueError(other.place, message, "Check it together with the systemd unit.")
    for variable in variables:
        if variable.name == "ETCD_INITIAL_CLUSTER" and not {"initial-cluster", *DISCOVERY} & {
            *settings
        }:
            raise UnknownValueError(variable.place, f"{variable.name} is empty", "Fill it in.")
    return Document(source.file, settings, ENVIRONMENT_FILE)


def _configuration_file(source: Source) -> Document:
    settings = {}
    if roots := load(source):
        root = roots[0]
        if root and not isinstance(root.data, dict):
            raise InputError(
                root.place, "etcd's configuration file must be a mapping of flag names"
            )
        for key, tree in root.entries.items():
            name = printable(key.lower())  # Go matches JSON keys in any case.
            spec = SCHEMA.spec(name)
            if spec and not spec.ignored and not isinstance(tree.data, str | None):
                raise refused(tree.place, f"{name} must be a single value")
            if tree.data:
                settings[name] = _with_placeholders(tree.setting(name))
    return Document(source.file, settings)


def _with_placeholders(setting: Setting) -> Setting:
    """etcd expands nothing, so a variable in a value is left for another program to fill in."""
    names = map("".join, re.findall(r"\$\{([^{}]+)\}|\$\(?(\w+)", setting.text))
    return setting if setting.missing else evolve(setting, missing=tuple(names))
