"""The plug-in interface for a system: files -> Document -> Node -> Cluster -> CheckSpec.

A package registers a `SystemSpec` in the entry-point group `splitbrain.systems`.
"""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from attrs import field, frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Choice, Membership
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import Denial, Diagnostic, Place
from splitbrain.configuration.distributions import Distribution
from splitbrain.configuration.facts import Facts
from splitbrain.configuration.formats.pastes import Paste
from splitbrain.configuration.formats.registry import Parser
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.health import Health
from splitbrain.configuration.images import ImageSpec, split_reference
from splitbrain.configuration.procedures import Runbook
from splitbrain.configuration.process import Files, Process, Storage
from splitbrain.configuration.scanning import contains
from splitbrain.configuration.scenarios import NotSearched, Search, Violation
from splitbrain.configuration.schema import Schema, Value
from splitbrain.configuration.settings import Guess, Setting
from splitbrain.configuration.sources import Source
from splitbrain.configuration.vocabulary import Vocabulary
from splitbrain.configuration.workspace import Workspace

#: Words that may follow a product's name in the name of its server's chart, kind, package or role.
_SERVER_WORDS = (
    r"cluster|server|service|node|broker|ha|k8s|swarm|enterprise|sharded"
    r"|replicaset|statefulset|ensemble|domain|org|oss|starter|hvd|install|setup|role|db?"
)
_LIBRARY = re.compile(r"(?:python|php|ruby|py)[\d.]*-?|lib(?!rary)")
Values = Mapping[str, Any]
Grouping = Callable[[Sequence[Node]], list[list[Node]]]


@frozen
class CheckSpec:
    """One model to check for a cluster, as picklable data. It gets one failure table."""

    model: str
    place: Place
    #: Model parameters and facts of the real cluster. `--set` overrides them.
    parameters: Mapping[str, Value] = field(factory=dict)
    #: Parameters that the files leave open. Every combination is checked.
    unspecified: tuple[Choice, ...] = ()
    #: Distinguishes the tables of one cluster, as in "topic orders" or "3 controllers".
    subject: str = ""
    #: The node count for the summary line, if it is not the parameter `nodes`.
    size: int | str | None = None
    #: Set for a single node, which is reported with this sentence and is not searched.
    single: str = ""
    assumptions: tuple[str, ...] = ()
    diagnostics: tuple[Diagnostic, ...] = ()
    #: The names in the files of the model's processes, in their order, for diagrams.
    hosts: tuple[str, ...] = ()
    #: Any further data that the system's `explain` and `fixes` need.
    context: Any = None
    #: Set if it is a cluster of its own, such as one of several masters that sentinels watch.
    name: str = ""
    #: The product's name, if it is a fork such as OpenSearch.
    title: str = ""
    #: Tells apart the kinds of cluster that share a model, such as Kafka with and without KRaft.
    mode: str = ""
    #: The damage that the output of the running cluster shows.
    health: Health = field(factory=Health)

    def may_repeat(self, other: CheckSpec) -> bool:
        """Whether it may describe the same cluster as another check."""
        return self.model == other.model and self.mode in ("", other.mode)

    def location(self, parameter: str) -> Place:
        """Return the line that sets a parameter, or the cluster's own if there is none."""
        value = self.parameters.get(parameter)
        return (value.place if value else None) or self.place


@frozen
class Fix:
    """A candidate fix. It is verified by checking the cluster again with `changes` as `--set`.

    text: the edit as an imperative without a full stop, such as "set forceSync=yes".

    `SystemSpec.runbook` declares how each of the changes takes effect on a running cluster.
    """

    changes: Values
    text: str
    place: Place
    #: It is tried only together with fixes that change these parameters.
    requires: tuple[str, ...] = ()


@frozen
class ModelSpec:
    """How one model answers the failure table."""

    #: The installed model.
    name: str
    #: All parameters and facts, defaults included -> the searches of all scenarios, deep ones too.
    #: `host-down` may be left out; any other missing cell is undetermined.
    scenarios: Callable[[Values], Iterable[Search | NotSearched]]
    #: Parameters and facts of the vendor's recommended deployment. A violation that it shares (same
    #: property, same scenario) is a known limit.
    reference: Values
    #: Gives the rule, location and consequence of a violation, or None for generic text. The table
    #: replaces the severity.
    explain: Callable[[CheckSpec, Violation], Diagnostic | None] = lambda spec, violation: None
    #: Candidates for an error, smallest first. Each is tried alone, then in combination.
    fixes: Callable[[CheckSpec, Values], Iterable[Fix]] = lambda spec, values: ()
    #: Deployment facts that choose faults and are not model parameters, with their defaults (bool,
    #: int or str), such as `{"ephemeral": False}`.
    facts: Values = field(factory=dict)
    #: For the summary line, if it is not the system's.
    title: str = ""
    #: Losing availability is an error, not a warning; it may depend on the values.
    failover_required: bool | Callable[[Values], bool] = False
    #: Matches the readiness probes that pass only once a node has rejoined; it may depend on the
    #: node. They decide the fact `gate`, if `facts` has it.
    rejoin_probes: str | Callable[[Node], str] = ""
    #: The parameters and facts with which every server of a running cluster restarts without its
    #: data. With None, no order is given for remedies of which one can cause that.
    emptied: Values | None = None


@frozen
class CommandLine:
    """A server's parsed command: the files that it names, in order, and settings that override them.

    complete: the server reads no file but these, so none is needed to know its settings.
    """

    files: tuple[Setting, ...] = ()
    settings: tuple[Setting, ...] = ()
    complete: bool = False


@frozen(eq=False, kw_only=True)
class SystemSpec:
    """The description of a product for `audit` and `check --config`.

    A package registers one in the entry-point group `splitbrain.systems`. Patterns are regular
    expressions. Any of its functions may raise `InputError`.
    """

    #: The name in reports, as in "ZooKeeper".
    title: str
    #: A pattern that occurs, in any case, in the path or text of every file that concerns the
    #: system.
    keywords: str
    #: Further names by which the shared readers recognise its files, charts and resources.
    vocabulary: Vocabulary = field(factory=Vocabulary)
    #: The settings of the system.
    schema: Schema
    #: The models on which its clusters are checked.
    models: tuple[ModelSpec, ...]
    #: Takes a cluster and the `--set` values, and returns its checks: none for a client or a lone
    #: cache. It is called only if no node has unknown input, an unresolved deciding setting or a
    #: misspelt one.
    checks: Callable[[Cluster, Values], Sequence[CheckSpec]]
    #: Takes a cluster and the `--set` values, and returns the facts about each server, to which the
    #: shared rules apply.
    facts: Callable[[Cluster, Values], Iterable[Facts]] = lambda cluster, given: ()
    #: The ids of the shared rules that do not apply, each with the reason.
    exempt: Mapping[str, str] = field(factory=dict)
    #: Further findings that contradict the models' assumptions. After an error, availability is
    #: undetermined. It is not called for a single node. If it raises `InputError`, the findings that
    #: it has yielded are kept, and no cell holds.
    findings: Callable[[Cluster], Iterable[Diagnostic]] = lambda cluster: ()
    #: In place of `Facts.directories`, the storage of a single node's data, if it keeps any.
    storage: Callable[[Node], Storage | None] = lambda node: None
    #: Returns `False` for nodes that cannot be a cluster, such as a lone cache.
    is_cluster: Callable[[Cluster], bool] = lambda cluster: True
    #: If the system usually runs as a single server, a pattern that occurs in every unread text
    #: that deploys a cluster.
    cluster_hint: str = ""
    #: A pattern that occurs in a lower-cased text of any format only if that text configures a
    #: member of a cluster.
    member_sign: str = ""
    #: A pattern for the parts of a text in which `member_sign` belongs to another program.
    foreign_sign: str = ""
    #: The guesses on which the reading of a server's process rests.
    guesses: Callable[[Process], Iterable[Guess]] = lambda process: ()
    #: The number of servers of a cluster without a verdict; None if the files do not show it.
    size: Callable[[Cluster], int | None] = lambda cluster: cluster.size
    #: The product that a cluster runs, if it is a fork such as OpenSearch.
    product: Callable[[Cluster], str] = lambda cluster: ""
    #: The newest series of a node's product, such as "3.9", that its facts cover; "" for any.
    newest_release: Callable[[Node], str] = lambda node: ""
    #: The settings that a node's version knows under other names, for findings and fixes.
    renamed: Callable[[Node], Mapping[str, str]] = lambda node: {}
    #: A node's identity and peers, for grouping.
    membership: Callable[[Node], Membership] = lambda node: Membership()
    #: Takes all nodes and the shared grouping function, and returns the nodes of each cluster.
    grouping: Callable[[Sequence[Node], Grouping], Iterable[Sequence[Node]]] = (
        lambda nodes, shared: shared(nodes)
    )
    #: The rule ids of its diagnostics, each with a one-sentence description.
    rules: Mapping[str, str] = field(factory=dict)
    #: For each rule that can be a warning, the assumption that it contradicts.
    denials: Mapping[str, Denial] = field(factory=dict)
    #: Returns the procedures that apply its fixes to a running cluster.
    runbook: Callable[[], Runbook] = Runbook

    #: Glob patterns for the names of its settings files; the usual name first.
    files: tuple[str, ...]
    #: Whether a text found in a folder is a server's settings file. It must be cheap and precise.
    recognise: Callable[[Source], bool]
    #: The name of a parser in `formats.registry`, or a parser.
    format: str | Parser
    #: Whether `{{ }}` marks a template. If not, the parser deals with it.
    templates: bool = True
    #: Tried first on every text. Returns the nodes and replies in command output, or else None.
    output: Callable[[Paste], Sequence[Node] | None] | None = None
    #: Recognises the lines of that output that look like prose or commands.
    is_output: Callable[[str], object] = lambda line: False
    #: Tried next: fragments, and files that describe several nodes.
    #: Takes the arguments of a Parser, and returns None if the text is none of these.
    special: Callable[[Source, Mapping[str, str], Files], Sequence[Node] | None] | None = None
    #: The commands whose output shows the state of a running cluster, as a phrase for messages.
    state_commands: str = ""
    #: Returns fragments for what any text says about a cluster, such as a connection string. The
    #: text is still read for what else it is. It must not raise.
    references: Callable[[Source], Iterable[Node]] | None = None
    #: Glob patterns for further files, such as source code, that are read only for `references`.
    reference_files: tuple[str, ...] = ()

    #: Its release archive, which scripts unpack and repositories vendor.
    distribution: Distribution | None = None
    #: The first image that matches applies.
    images: tuple[ImageSpec, ...] = ()
    #: Matches the variables that only a server is given, by which an unknown image is recognised.
    variables: str = ""
    #: Matches the start of a command, with the executable's folder removed, that runs a server.
    programs: str = ""
    #: Parses a server's arguments and the variables that the server itself reads.
    command_line: Callable[[Process], CommandLine] = lambda process: CommandLine()
    #: Replaces the usual order of file, image and command line, for a server with other rules.
    launch: Callable[[Process, Workspace], Iterable[Node]] | None = None
    #: The server that an unknown image presumably runs, because of the files that it is given.
    presumed: Callable[[Process], Process | None] = lambda process: None
    #: Whether the server itself takes settings from variables.
    reads_environment: bool = True
    #: Whether to guess that unread code which names no system leaves this one unchanged, instead of
    #: giving no verdict.
    spared: bool = False
    #: Like `programs`, for client commands. `tool` returns fragments for those that describe a cluster.
    tools: str = ""
    tool: Callable[[Process], Iterable[Node]] = lambda process: ()

    #: The custom resource kinds of its operators.
    kinds: tuple[str, ...] = ()
    #: Takes such a resource and all resources of its scope, and returns one node for each replica.
    resource: Callable[[Resource, Sequence[Resource]], Iterable[Node]] = lambda resource, scope: ()
    #: Matches the names of other charts that install the system as a subchart by default.
    parent_charts: str = ""
    #: Takes Helm values, and returns their nodes if it knows the chart or subchart.
    chart: Callable[[Tree], Iterable[Node]] = lambda values: ()

    def model(self, name: str) -> ModelSpec | None:
        """Return the model of this name, if the system uses it."""
        return next((model for model in self.models if model.name == name), None)

    def image(self, reference: str) -> ImageSpec | None:
        """Return the family of an image, if it is one of the system's."""
        repository, _ = split_reference(reference)
        return next((image for image in self.images if image.matches(repository)), None)

    def mentioned(self, text: str) -> bool:
        """Whether a text contains one of the system's keywords."""
        return contains(self.keywords, text)

    def is_subject_of(self, problem: Diagnostic) -> bool:
        """Whether a problem concerns the system, or a path or name that mentions it."""
        named = self.mentioned(f"{problem.location.file} {problem.subject}")
        return named or problem.system == self.title

    def is_name(self, name: str) -> bool:
        """Whether a name is that of the server, as in cp-kafka, and not of a tool, as in kafka-ui."""
        suffix = rf"(?:[-_.]?(?:{_SERVER_WORDS}|{self.vocabulary.roles}))*(?:[-_]?\d[\w.]*)?"
        pattern = rf"(?:{self.keywords}|{re.escape(self.title)}){suffix}$"
        return bool(re.search(pattern, name[-100:], re.IGNORECASE)) and not _LIBRARY.match(name)

    def may_be_cluster(self, text: str) -> bool:
        """Whether an unread text that deploys the system may deploy more than a lone server."""
        return bool(re.search(self.cluster_hint, text, re.IGNORECASE))

    def is_started_by(self, script: str) -> bool:
        """Whether a script names the system's server or its settings file, or runs its image."""
        code = re.sub(r'(?m)^[^\S\n]*#.*|\\\n|\.(?:host)?name *= *"[\w.-]+"', "", script)
        runs = re.findall(r"\b(?:docker|podman) (?:run|service create) (.*)", code)
        client = re.compile(rf"[/ ](?:{self.tools or '(?!)'})\s")
        words = [word for run in runs if not client.search(run) for word in run.split()]
        program = self.programs and re.search(
            rf"(?m)(?:^[^\S\n]*|[/\\=\"]|(?:exec|start|do|then|else|sudo|nohup|&&|;) +)"
            rf"(?!(?:{self.tools or '(?!)'})[\s\"])(?:{self.programs})[\s\"]",
            code,
        )
        named = re.search(rf"(?<![a-z]){re.escape(self.files[0])}", code)
        return bool(program or named) or any(map(self.image, words))
