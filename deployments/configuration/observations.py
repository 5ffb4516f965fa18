"""The output of a running cluster, in the same terms for every system."""

from enum import Enum, StrEnum, auto

from attrs import frozen

from splitbrain.configuration.diagnostics import Diagnostic, Place

VOTERS = "voters"
REPLICAS = "replicas"
#: The advice for members that may all be running.
INSPECT = "Check the members' logs, and the network between them."


class Cause(StrEnum):
    """Why writes are refused, or are unsafe. The value is a rule id."""

    SPLIT_BRAIN = "health/split-brain"
    NOT_INITIATED = "health/not-initiated"
    NO_REPLICA = "health/no-replica"
    NO_LEADER = "health/no-leader"
    NO_QUORUM = "health/no-quorum"
    TOO_FEW_REPLICAS = "health/too-few-replicas"
    OFFLINE = "health/data-offline"
    BLOCKED = "health/writes-blocked"


@frozen
class Down:
    """A member that does not do its part. `state` completes a sentence that begins with its name."""

    place: Place
    name: str
    state: str
    #: The plural noun for its kind.
    role: str = VOTERS
    #: Its topic or master, if a reply may have several.
    subject: str = ""
    #: The advice, unless the member does not answer and must be restored.
    fix: str = ""


@frozen
class Count:
    """How many members of a role are working. Some replies do not name the others."""

    place: Place
    number: int
    role: str = VOTERS
    subject: str = ""


@frozen
class Outage:
    """A reason why the cluster, or a part of its data, accepts no writes, or conflicting ones."""

    place: Place
    cause: Cause
    problem: str
    fix: str = ""
    subject: str = ""


@frozen
class Notice:
    """A symptom that need not stop writes. After one whose severity is "error", nothing holds."""

    diagnostic: Diagnostic
    subject: str = ""


class Role(Enum):
    """The current role of a member."""

    LEADER = auto()
    FOLLOWER = auto()
    #: It runs, and knows no leader.
    LEADERLESS = auto()
    #: It runs, and has never been part of a cluster.
    UNINITIATED = auto()
    FAILED_LEADER = auto()
    FAILED = auto()


@frozen
class Terms:
    """A system's words for a member and for the one that accepts writes."""

    member: str = "member"
    leader: str = "leader"


@frozen
class Member:
    """One member in one reply. Fields that the reply does not show keep their defaults."""

    place: Place
    #: Equal for all mentions of one member.
    id: str
    name: str
    role: Role
    terms: Terms = Terms()
    #: Its shard or master, if there may be several.
    subject: str = ""
    term: int | None = None
    #: The ids of the data that it descends from, if the reply does not show to which cluster it
    #: belongs. Two such members are only known to belong together if they share one.
    history: frozenset[str] | None = None
    #: How many replicas a leader has.
    replicas: int | None = None
    #: Why it is too far behind to be elected.
    lag: str = ""
    electable: bool = True
    #: Nothing identifies it, so any member with the same `mode` may be the same server.
    is_anonymous: bool = False
    mode: str = ""


@frozen
class View:
    """The cluster's id or the names of its members, according to one reply."""

    place: Place
    cluster: str = ""
    members: frozenset[str] = frozenset()
    subject: str = ""


@frozen
class Claim:
    """A value on which all replies about an intact cluster agree."""

    place: Place
    #: As in "the leader".
    topic: str
    value: str
    subject: str = ""


@frozen
class Version:
    """The release that a server reports. It applies to the servers whose files give none."""

    place: Place
    text: str


@frozen
class Unread:
    """A part of the output that was not understood. The rest can show an outage, but nothing holds."""

    place: Place
    problem: str
    fix: str = "Remove this line if it is unrelated, or run its command again."


Fact = Down | Count | Outage | Notice
Observation = Fact | Member | View | Claim | Version | Unread
