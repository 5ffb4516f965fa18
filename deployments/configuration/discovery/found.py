"""The result of searching files for the nodes of supported systems."""

from collections.abc import Iterator

from attrs import define, field

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Cause, Diagnostic
from splitbrain.configuration.limits import reading
from splitbrain.configuration.system import SystemSpec
from splitbrain.host.ospath import Path


@define
class Found:
    """Nodes, and input that appears to concern a supported system but could not be read.

    covered: the files that this accounts for, which need no check of their own.
    """

    nodes: list[tuple[SystemSpec, Node]] = field(factory=list)
    problems: list[Diagnostic] = field(factory=list)
    covered: set[str] = field(factory=set)

    def __bool__(self) -> bool:
        return bool(self.nodes or self.problems)

    @property
    def origins(self) -> set[str]:
        """The files that define a node or have a problem."""
        return {node.place.file for _, node in self.nodes} | {
            p.location.file for p in self.problems
        }

    def drop_repeated_problems(self) -> None:
        """Keep one problem for each file and system, unless a cluster reports it or its script."""
        reported = set[Diagnostic]()
        for system, node in (entry for entry in self.nodes if entry[1].unknown):
            with reading(node.place):
                if system.is_cluster(Cluster((node,))):
                    reported.update(node.unknown)
        scripts = {p.location.file for p in reported if p.location.file.endswith(".sh")}
        reported |= {problem for problem in self.problems if problem.location.file in scripts}
        reported |= {*self._releases_of_reported_charts()}
        distinct: dict[object, Diagnostic] = {}
        for problem in self.problems:
            if problem not in reported:
                distinct.setdefault(
                    (problem.location.file, problem.system or problem.message), problem
                )
        self.problems = list(distinct.values())

    def _releases_of_reported_charts(self) -> Iterator[Diagnostic]:
        """Yield the problems with installing a chart whose own folder is reported."""
        files = (Path(problem.location.file).absolute() for problem in self.problems)
        charts = {file.parent.name for file in files if file.name == "Chart.yaml"}
        return (p for p in self.problems if p.cause is Cause.UNREAD_RELEASE and p.subject in charts)

    def add(self, other: Found) -> None:
        """Append the contents of another result."""
        self.nodes += other.nodes
        self.problems += other.problems
        self.covered |= other.covered
