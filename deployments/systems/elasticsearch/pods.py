"""A group of equal pods, as a Helm chart or an operator creates it."""

import re
from collections.abc import Iterable, Iterator

from attrs import define, evolve, field

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, unknown
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.pods import size_of
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.systems.elasticsearch.images import from_variables, substituted
from splitbrain.systems.elasticsearch.names import DATA_PATH, NAME

#: A path through which a mount or a command can replace the settings or the data.
_SERVER_PATH = re.compile(r"(?:elastic|open)search(?:\.yml|/(?:config|data)/?$)")


@define
class NodeSet:
    """Collects the settings of a StatefulSet. Later settings override earlier ones."""

    workload: Workload
    replicas: Setting
    volume: Storage
    settings: dict[str, Setting] = field(factory=dict)
    variables: dict[str, str] = field(factory=dict)
    problems: list[Diagnostic] = field(factory=list)

    @property
    def names(self) -> tuple[str, ...]:
        """The pod names. Raises InputError."""
        return tuple(f"{self.workload.name}-{n}" for n in range(size_of(self.replicas)))

    def add(self, settings: Iterable[Setting]) -> None:
        """Apply the user's settings."""
        self.settings |= {setting.name: setting for setting in settings}

    def generate(self, name: str, value: str | tuple[str, ...], form: str = "image") -> None:
        """Apply a setting that the chart or the operator generates."""
        self.add([Setting(name, value, self.replicas.place, form=form)])

    def add_environment(self, entries: Tree) -> None:
        """Apply a container's `env` list. An empty value removes a generated variable."""
        for entry in entries.elements:
            name = entry.get("name").text
            value = entry.get("value").text
            indirect = entry.get("valueFrom") or re.search(r"\$\(|\{\{", value)
            variable = Setting(name, value, entry.place, ("a reference",) if indirect else ())
            if not indirect:
                self.variables[name] = value
            if name in self.settings and self.settings[name].form == "image":
                del self.settings[name]
            self.add(from_variables({name: variable}))
            if name.endswith("_PATH_CONF"):
                self.reject(entry, name)

    def reject(self, tree: Tree, name: str) -> None:
        """Give no verdict if a construct that is not applied is present."""
        if tree.data:
            message = f"{name} may change the settings or the storage, and is not applied"
            self.problems.append(unknown(tree.place, message, "Check the rendered StatefulSet."))

    def reject_edits(self, tree: Tree, name: str) -> None:
        """Like `reject`, for mounts and commands that refer to the server's files."""
        if any(_SERVER_PATH.search(line) for s in tree.scalars() for line in s.text.splitlines()):
            self.reject(tree, name)

    def nodes(self) -> Iterator[Node]:
        """Yield one node for each pod."""
        problems = list(self.problems)
        path = self.settings.get(DATA_PATH)
        if path and not re.match(r"/usr/share/\w+/data\b", path.text):
            problems.append(
                unknown(path.place, f"the storage behind this {DATA_PATH} is not known")
            )
        for name in self.names:
            workload = evolve(
                self.workload, hostname=name, replicas=evolve(self.replicas, value="1")
            )
            own = [Setting(NAME, name, workload.place, form="image"), *self.settings.values()]
            variables = {NAME: name, "HOSTNAME": name, "POD_NAME": name, **self.variables}
            settings = {setting.name: setting for setting in substituted(own, variables)}
            document = Document(workload.place.file, settings, workload=workload)
            yield Node(workload, document, volume=self.volume, unknown=tuple(problems))
