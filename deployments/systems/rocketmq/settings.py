"""RocketMQ's settings, parsed as MixAll.properties2Object does: a bad value leaves the default."""

import re
from collections.abc import Iterator, Mapping
from typing import Any

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, UnknownValueError, refusal
from splitbrain.configuration.formats.properties_format import entries
from splitbrain.configuration.formats.registry import relocate
from splitbrain.configuration.process import Files
from splitbrain.configuration.schema import Schema, SettingSpec, Value, derived, ignored
from splitbrain.configuration.settings import Document, Setting, boolean, integer, require_filled
from splitbrain.configuration.sources import Source
from splitbrain.models.rocketmq.releases import TRIMMED, before
from splitbrain.traces.characters import printable

ROLE = "brokerRole"
FLUSH = "flushDiskType"
NAME = "brokerName"
CLUSTER = "brokerClusterName"
ID = "brokerId"
DLEDGER_MODE = "enableDLegerCommitLog"
CONTROLLER_MODE = "enableControllerMode"
PEERS = "dLegerPeers"
CONTROLLER_PEERS = "controllerDLegerPeers"
JRAFT_PEERS = "jRaftInitConf"
UNCLEAN = "enableElectUncleanMaster"
EMBEDDED = "enableControllerInNamesrv"

_REFERENCE = re.compile(r"\$\{([^${}]+)\}")
_ENUMS = {
    ROLE: ("ASYNC_MASTER", "SYNC_MASTER", "SLAVE"),
    FLUSH: ("ASYNC_FLUSH", "SYNC_FLUSH"),
    "controllerType": ("DLedger", "jRaft"),
}
_BOOLEAN = "(?i:true|false)"
_INTEGER = "[+-]?[0-9]{1,9}"


def parse(source: Source, environ: Mapping[str, str], files: Files | None = None) -> Document:
    """Parse Java properties. The server expands no `${NAME}`; `environ` fills those of a template."""
    settings = {}
    for entry in entries(source.file, source.text):
        name = printable(entry.name)
        text = _REFERENCE.sub(lambda match: environ.get(match[1], match[0]), entry.text)
        settings[name] = Setting(name, text, entry.place, tuple(_REFERENCE.findall(text)))
    return relocate(Document(source.file, settings, "properties"), source)


def _text(setting: Setting) -> str:
    require_filled(setting)
    return str(setting.value or "").strip()


def _flag(name: str, parameter: str = "") -> SettingSpec:
    return SettingSpec(name, boolean, False, parameter=parameter)


_TEXTS = (
    f"{NAME} {PEERS} dLegerGroup dLegerSelfId {CONTROLLER_PEERS} controllerDLegerGroup"
    " controllerDLegerSelfId jRaftGroupId"
)
_LOCATIONS = (
    "brokerIP1 controllerAddr jRaftControllerRPCAddr storePathRootDir storePathCommitLog"
    " storePathDLedgerCommitLog controllerStorePath storePathEpochFile storePathBrokerIdentity"
)
SCHEMA = Schema(
    [
        SettingSpec(ROLE, _text, "ASYNC_MASTER", parameter="broker_role"),
        SettingSpec(FLUSH, _text, "ASYNC_FLUSH", parameter="flush_disk_type"),
        SettingSpec("inSyncReplicas", integer, 1, parameter="in_sync_replicas"),
        SettingSpec("minInSyncReplicas", integer, 1, parameter="min_in_sync_replicas"),
        _flag("enableAutoInSyncReplicas", "auto_in_sync_replicas"),
        _flag("enableSlaveActingMaster", "slave_acting_master"),
        _flag("duplicationEnable", "duplication"),
        _flag("transientStorePoolEnable", "transient_store_pool"),
        _flag("allAckInSyncStateSet", "all_ack"),
        _flag(UNCLEAN, "unclean_election"),
        *map(_flag, ("asyncLearner", "syncFromLastFile", DLEDGER_MODE, CONTROLLER_MODE, EMBEDDED)),
        SettingSpec(ID, integer, 0),
        SettingSpec("totalReplicas", integer, 1),
        SettingSpec(CLUSTER, _text, "DefaultCluster", partial=True),
        SettingSpec("controllerType", _text, "DLedger"),
        SettingSpec(JRAFT_PEERS, _text, "localhost:9880,localhost:9881,localhost:9882"),
        SettingSpec("jRaftServerId", _text, "localhost:9880"),
        *(SettingSpec(name, _text, "") for name in _TEXTS.split()),
        *(SettingSpec(name, _text, "", partial=True) for name in _LOCATIONS.split()),
        *ignored(
            "any eligible broker may be elected",
            "brokerElectionPriority preferredLeaderId electMasterMaxRetryCount",
        ),
        *ignored(
            "any slave may fall this far behind",
            "haSlaveFallbehindMax haMaxGapNotInSync haMaxTimeSlaveNotCatchup",
        ),
        *ignored(
            "consumers are not modelled",
            "readUnCommitted slaveReadEnable offsetCheckInSlave enableRemoteEscape lockInStrictMode",
        ),
        *ignored(
            "steps may be delayed for any time",
            "*Timeout* *TimeOut* *Interval* *Period *LeastPages flushCommitLogTimed waitTimeMills*"
            " notifyBrokerRoleChanged",
        ),
        *ignored(
            "addresses are assumed to be reachable",
            "namesrvAddr brokerIP2 *Port bindAddress haMasterAddress fetch* rmqAddressServer*",
        ),
        *ignored(
            "retention is not modelled",
            "deleteWhen fileReservedTime disk* cleanFileForciblyEnable",
        ),
        *ignored(
            "producers are assumed to be authorised",
            "brokerPermission aclEnable auth* initAuth* innerClientAuth* tls*",
        ),
        *ignored(
            "no effect on elections or replication",
            "autoCreate* default* *Topic* *Thread* *Size* *Capacity *Filter* storePath* max*"
            " storeCheckpoint abortFile *ransaction* message* metrics* timer* server* client*"
            " *Lmq* enableMultiDispatch useReentrantLock* useEpoll* warmMapedFileEnable"
            " transferMsgByHeap *Polling* traceOn rocketmqHome kvConfigPath configStorePath"
            " accessMessageInMemoryMaxRatio brokerFastFailureEnable isolateLogEnable",
        ),
    ]
)
PARAMETERS = {spec.parameter: spec.name for spec in SCHEMA.specs if spec.parameter}
_SPECS = {spec.name: spec for spec in SCHEMA.specs if not spec.ignored}


def _pattern(spec: SettingSpec) -> str:
    """Return the pattern of the valid values, or "" for free text."""
    by_type = {bool: _BOOLEAN, int: _INTEGER}.get(type(spec.default), "")
    return "|".join(_ENUMS.get(spec.name, ())) or by_type


@frozen
class RocketmqServer:
    """A broker or controller. `version` is empty if neither its image nor an option gives it."""

    node: Node
    version: str = ""

    def __getitem__(self, name: str) -> Any:
        return self.value(name).value

    def value(self, name: str) -> Value:
        """Return the value that the server uses. Raises InputError if it is unknown."""
        setting = SCHEMA.find(self.node, name)
        if setting and self._discards(setting):
            return derived(_SPECS[name].default, f"the value of {name} is ignored", setting.place)
        return SCHEMA.value(self.node, name)

    def written(self, name: str) -> str:
        """Return a setting's text, which may be unresolved; "" if it is unset."""
        setting = self.node.document.settings.get(name)
        return str(setting.value or "").strip() if setting else ""

    def predates(self, release: str) -> bool:
        """Whether the version is known to precede a release."""
        return bool(self.version) and before(self.version, release)

    def discarded(self) -> Iterator[Diagnostic]:
        """Warn about the values that the server silently ignores."""
        for name, setting in self.node.document.settings.items():
            if name in _SPECS and self._discards(setting):
                message = f"RocketMQ cannot parse {name}={setting.value!r} and uses the default"
                fix = "Check the case, and remove quotes, comments and trailing spaces."
                yield Diagnostic("rocketmq/ignored-value", "warning", setting.place, message, fix)

    def _discards(self, setting: Setting) -> bool:
        spec = _SPECS[setting.name]
        text = str(setting.value or "")
        pattern = _pattern(spec)
        if not pattern or setting.missing or re.fullmatch(pattern, text):
            return False
        if text.strip() in _ENUMS.get(spec.name, ()):
            if not self.version and text.strip() != spec.default:
                message = f"{spec.name} ends in white space, so releases before {TRIMMED} ignore it"
                raise UnknownValueError(setting.place, message, "Remove the white space.")
            return self.predates(TRIMMED)
        if re.match(rf"(?i)[\"']?(?:{pattern})\b", text):
            return True
        # Any other text may be a placeholder that a deployment tool replaces.
        require_filled(setting)
        expected = {_BOOLEAN: "true|false", _INTEGER: "an integer"}.get(pattern, pattern)
        problem = f"{spec.name} is {text!r}, which RocketMQ would silently ignore"
        raise refusal(setting.place, problem, f"Use {expected.replace('|', ' or ')}.")
