"""The result of a system's reader: model parameters with their origins, and open choices."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, Literal

from attrs import evolve, field, frozen

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.settings import Document, Setting
from splitbrain.configuration.sources import Source

Kind = Literal["read", "option", "default", "derived", "assumed"]


@frozen
class Origin:
    """Where a value comes from."""

    #: Read in a file, given as an option, the system's default, derived by a rule from other
    #: settings, or assumed.
    kind: Kind
    #: The place, the option, or the rule and the lines that it rests on.
    text: str

    def __str__(self) -> str:
        return self.text if self.kind in ("read", "option") else f"{self.kind}: {self.text}"


@frozen
class Choice:
    """A parameter whose value the files leave open. All its values are checked."""

    knob: str
    #: The possible values with their names in prose; the likeliest first, numbers in ascending
    #: order.
    values: Mapping[Any, str]
    #: Why the files do not tell it.
    why: str
    #: How the user says which it is, such as "--nodes".
    option: str
    #: The unit of the values, in the singular; "" if they are not numbers.
    unit: str = ""
    #: The result for values above the last one, with its reason; "" if there are none.
    beyond: str = ""
    #: The cluster has all values at once, like masters that the same sentinels watch, so a
    #: violation with any of them counts.
    every: bool = False

    @property
    def advice(self) -> str:
        """Its option in a form that every command accepts: `audit` has no `--nodes`."""
        return "--set nodes=N" if self.option == "--nodes" else self.option


@frozen
class Unmodelled:
    """A setting that the model does not look at, and why it need not or cannot."""

    setting: Setting
    why: str


@frozen
class StandIn:
    """A smaller cluster that tells something of one that is too large to be explored."""

    knobs: Mapping[str, Any]
    #: The large one is violated where this one is; else it only shows that the rule is right.
    proves: bool
    #: The argument, in a sentence.
    why: str


def _say_nothing(parameters: Mapping[str, Any], safe: bool) -> str:
    return ""


def _know_none(parameters: Mapping[str, Any]) -> StandIn | None:
    return None


@frozen
class Configuration:
    """The model parameters that a system's reader derives from its files."""

    #: The model's fields by name (`nodes` among them) that the files or the system's defaults
    #: decide; each has its origin.
    knobs: Mapping[str, Any]
    origins: Mapping[str, Origin]
    #: The choices that they leave open.
    open: tuple[Choice, ...] = ()
    unmodelled: tuple[Unmodelled, ...] = ()
    warnings: tuple[str, ...] = ()
    #: Why a cluster with these parameters is safe (or not), in the operator's words: the setting
    #: and its line, the consequence and the fix.
    explain: Callable[[Mapping[str, Any], bool], str] = field(default=_say_nothing, eq=False)
    #: The smaller cluster to look at in place of, or after, one with these parameters.
    stand_in: Callable[[Mapping[str, Any]], StandIn | None] = field(default=_know_none, eq=False)
    #: The names of the nodes in the files, if all are named there.
    hosts: tuple[str, ...] = ()
    #: The line to look at first: the setting that decides, or where it is missing.
    place: Place | None = None
    #: The qualified verdict that replaces "holds" if the parameters rest on a guess.
    doubt: str = ""

    def host_names(self, ids: Sequence[object]) -> dict[str, str]:
        """The host name of each of these processes; {} if the files do not give them."""
        is_distinct = len(ids) == len(self.hosts) == len({*self.hosts})
        return dict(zip(map(str, ids), self.hosts, strict=True)) if is_distinct else {}


@frozen
class Membership:
    """The peers of a node, as far as its own settings show them."""

    #: The node's name; "" if the files do not give it.
    name: str = ""
    #: All that others may call it: its name and its addresses.
    names: frozenset[str] = frozenset()
    #: The nodes that it looks for.
    peers: frozenset[str] = frozenset()
    #: By its settings it joins no other.
    alone: bool = False
    #: The settings are no node's own, but lie over those of every node of a running cluster.
    overrides: bool = False
    #: The name of its cluster. Nodes with different names never join; "" joins any.
    cluster: str = ""
    #: Values that only members of one cluster share, such as a cluster id.
    tokens: frozenset[str] = frozenset()
    #: Tokens that mean one cluster on any host. They count before all other evidence, and also
    #: between projects that list no peer.
    cluster_ids: frozenset[str] = frozenset()
    #: The address of its own machine; "" if unknown. Two files with one name and different machines
    #: are two servers, not variants of one.
    machine: str = ""
    #: It has no list of members, without which a server of its system runs alone.
    lacks_list: bool = False


def _know_no_peers(document: Document) -> Membership:
    return Membership()


def _derive_nothing(variables: Mapping[str, Setting]) -> Mapping[str, Setting]:
    return {}


@frozen
class Image:
    """The known behaviour of a container image in which a system runs."""

    #: Its release, as in "6.8.23"; "" where the tag does not tell.
    version: str = ""
    #: Settings that are not given elsewhere have the system's own defaults. Else the image may hold
    #: settings.
    complete: bool = False
    #: Variables that the image turns into settings, and which. Those that are called as a setting
    #: are settings, too, unless `ignores` says why not.
    names: Mapping[str, str] = field(factory=dict)
    ignores: str = ""
    #: Computes further settings as the image's start script does, by name, each with the location
    #: of the variable that it follows from. It is given the variables that have a value.
    derive: Callable[[Mapping[str, Setting]], Mapping[str, Setting]] = field(
        default=_derive_nothing, eq=False
    )


@frozen
class Chart:
    """The names of a Helm chart's values. A nested name has strokes: "master/replicas".

    Attributes:
        marks: One of these tells that the values are of this chart.
        replicas, version: Of the nodes; no names where the version decides nothing.
        needs: Settings without which nothing can be said.
        others: Those that may be missing.
        file: The value that holds a settings file.
    """

    marks: Sequence[str]
    replicas: Sequence[str]
    version: Sequence[str]
    needs: Mapping[str, Sequence[str]]
    others: Mapping[str, Sequence[str]]
    file: str


@frozen
class Resource:
    """The fields of an operator's Kubernetes resource that describe its nodes.

    A nested name has strokes: "spec/kafka/config".
    """

    settings: str
    replicas: str
    version: str


def _know_no_answer(source: Source) -> tuple[Document, ...]:
    return ()


def _one_node(source: Source, environ: Mapping[str, str]) -> tuple[Document, ...]:
    return ()


def _know_no_commands(source: Source) -> Iterator[Document]:
    return iter(())


def _own_all(document: Document) -> bool:
    return True


def _refuse_nothing(document: Document) -> str:
    return ""


def _know_no_image(repository: str, tag: str) -> Image | None:
    return None


@frozen
class Reader:
    """How the files of one system are read."""

    #: Its name, as in "Elasticsearch".
    system: str
    #: The name of its settings file, which is tried first in a directory.
    file: str
    #: Whether a name is one of its settings.
    knows: Callable[[str], bool]
    #: Documents, and the parameters given as options -> the configuration.
    configure: Callable[[tuple[Document, ...], Mapping[str, Any]], Configuration]
    #: The setting that names the cluster of a node.
    cluster: str = ""
    #: How settings begin that only this system has: one of them tells whose a text is.
    marks: tuple[str, ...] = ()
    #: Repository and tag of a container image -> its description; None for another system's.
    image: Callable[[str, str], Image | None] = field(default=_know_no_image, eq=False)
    #: Whether settings are of this system, where its image runs others, too.
    owns: Callable[[Document], bool] = field(default=_own_all, eq=False)
    #: Why a node with these settings, which need not be all, gets no verdict whatever the others
    #: are, as one of a release without a model; "" where it may get one.
    refuses: Callable[[Document], str] = field(default=_refuse_nothing, eq=False)
    #: Other systems whose nodes, where the same text runs them, tell something of this one.
    beside: tuple[str, ...] = ()
    #: Extracts cluster-wide settings from commands in any text, such as the one that creates the
    #: cluster.
    commands: Callable[[Source], Iterator[Document]] = field(default=_know_no_commands, eq=False)
    #: The Helm charts whose values are known.
    charts: tuple[Chart, ...] = ()
    #: How its cluster is described to an operator, where that has the settings.
    resource: Resource | None = None
    #: The answer of a running cluster -> its nodes; () where the text is something else.
    answer: Callable[[Source], tuple[Document, ...]] = field(default=_know_no_answer, eq=False)
    #: The settings of a node -> its peers.
    membership: Callable[[Document], Membership] = field(default=_know_no_peers, eq=False)
    #: A text that may hold the settings of several nodes, and variables -> those of each; () for
    #: the usual format, in which it has those of one.
    nodes: Callable[[Source, Mapping[str, str]], tuple[Document, ...]] = field(
        default=_one_node, eq=False
    )
    #: The syntax of its settings file: "yaml", "properties" (as Java reads them), or "directives"
    #: (lines of words, as in Redis).
    format: Literal["yaml", "properties", "directives"] = "yaml"

    def named(self, settings: Mapping[str, Setting]) -> Setting | None:
        """The setting that names the cluster. Only the first word of a directive counts."""
        one = settings.get(self.cluster)
        if one and isinstance(one.value, tuple) and self.format == "directives":
            return evolve(one, value=one.value[0])
        return one
