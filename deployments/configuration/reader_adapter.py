"""Presents a `Reader` plug-in as a `SystemSpec`."""

import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import PurePath

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Chart, Image, Membership, Origin, Reader
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats import directives, line_format
from splitbrain.configuration.formats.registry import PARSERS
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.images import ImageSpec, split_reference
from splitbrain.configuration.process import Files, Process
from splitbrain.configuration.schema import Schema, SettingSpec, Value
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import CheckSpec, CommandLine, ModelSpec, SystemSpec, Values
from splitbrain.configuration.workspace import Siblings, Workspace


class _ReaderSchema(Schema):
    """A reader validates its own values, so each name that it knows is `partial`."""

    def __init__(self, reader: Reader) -> None:
        super().__init__(())
        self._knows = reader.knows

    def spec(self, name: str) -> SettingSpec | None:
        return SettingSpec(name, partial=True) if self._knows(name) else None


@frozen(eq=False, kw_only=True)
class _ReaderSystem(SystemSpec):
    reader: Reader

    def image(self, reference: str) -> ImageSpec | None:
        image = self.reader.image(*split_reference(reference))
        if image is None:
            return None
        return ImageSpec(
            ".*",
            complete=image.complete,
            version=lambda tag: image.version,
            settings=lambda process, file: _image_settings(self.reader, image, process),
        )


def adapt(reader: Reader, model: str) -> SystemSpec:
    """Return the system of a model with a reader. Each CheckSpec's context is its Configuration."""
    hooks = _Hooks(reader, model)
    return _ReaderSystem(
        reader=reader,
        title=reader.system,
        keywords=f"{re.escape(reader.system)}|",
        schema=_ReaderSchema(reader),
        models=(ModelSpec(model, lambda values: (), {}),),
        checks=hooks.checks,
        membership=hooks.membership,
        files=(reader.file,),
        recognise=hooks.recognise,
        format=reader.format,
        special=hooks.special,
        command_line=hooks.command_line,
        kinds=(reader.system,) if reader.resource else (),
        resource=hooks.resource,
        chart=hooks.chart,
    )


@frozen
class _Hooks:
    reader: Reader
    model: str

    def checks(self, cluster: Cluster, given: Values) -> list[CheckSpec]:
        documents = tuple(node.document for node in cluster.nodes)
        if not cluster.model and not any(map(self.reader.owns, documents)):
            return []
        result = self.reader.configure(documents, given)
        parameters = {
            name: Value(value, result.origins.get(name, Origin("derived", "from the files")))
            for name, value in result.knobs.items()
        }
        place = result.place or cluster.place
        return [CheckSpec(self.model, place, parameters, result.open, context=result)]

    def membership(self, node: Node) -> Membership:
        membership = self.reader.membership(node.document)
        name = self.reader.named(node.document.settings)
        # For a reader, one file is evidence of one cluster, and a shared list of peers alone is not.
        return evolve(
            membership,
            cluster=name.text if name else "",
            tokens=frozenset({node.place.file}),
            peers=membership.peers if membership.names or node.process else frozenset(),
        )

    def recognise(self, source: Source) -> bool:
        names = re.findall(r"(?m)^[\w.\-]+", source.text)
        marked = any(name.startswith(self.reader.marks) for name in names)
        return marked or self.reader.file in source.basename

    def special(
        self, source: Source, environ: Mapping[str, str], files: Files
    ) -> list[Node] | None:
        documents = self.reader.answer(source) or tuple(self.reader.commands(source))
        if not documents and self.recognise(source):
            documents = self.reader.nodes(source, environ)
        return [Node(d.workload or Workload(source.place()), d) for d in documents] or None

    def command_line(self, process: Process) -> CommandLine:
        suffix = PurePath(self.reader.file).suffix
        words = process.argv
        files = tuple(w for w in words if PurePath(w.text).suffix == suffix and w.text[:1] != "-")
        mounted = process.files.find(self.reader.file)[-1:]
        files = files or tuple(Setting("file", path, process.workload.place) for path in mounted)
        if self.reader.format == "directives":
            return CommandLine(files, tuple(directives.options(words)))
        settings = (
            Setting(name, value, word.place, word.missing, form)
            for before, word in zip(("", *(word.text for word in words)), words, strict=False)
            for name, value, form in line_format.options([before.partition("=")[0], word.text])
            if self.reader.knows(name)
        )
        return CommandLine(files, tuple(settings))

    def resource(self, resource: Resource, scope: Sequence[Resource]) -> Iterator[Node]:
        paths = self.reader.resource
        tree = resource.tree
        assert paths is not None
        version = _first(tree, [paths.version])
        replicas = _first(tree, [paths.replicas])
        workload = evolve(resource.workload, version=version, replicas=replicas)
        entries = tree.get(*paths.settings.split("/")).entries
        settings = {name: value.setting(name) for name, value in entries.items()}
        yield Node(workload, Document(tree.place.file, settings, workload=workload))

    def chart(self, values: Tree) -> list[Node]:
        charts = [chart for chart in self.reader.charts if _first(values, chart.marks)]
        return [self._chart_node(values, chart) for chart in charts[:1]]

    def _chart_node(self, values: Tree, chart: Chart) -> Node:
        for paths in (chart.version, chart.replicas, *chart.needs.values()):
            if paths and not _first(values, paths):
                message = f"{paths[0].replace('/', '.')} is missing; set it, or render the chart"
                raise UnknownValueError(values.place, message)
        source = values.get(*chart.file.split("/")).source(self.reader.file)
        no_files = Siblings(Workspace(None), values.place)
        settings = dict(PARSERS[self.reader.format](source, {}, no_files).settings)
        for name, paths in (*chart.needs.items(), *chart.others.items()):
            if setting := _first(values, paths):
                settings[name] = evolve(setting, name=name)
        version = _first(values, chart.version)
        replicas = _first(values, chart.replicas)
        workload = Workload(values.place, "Helm values", "", version, replicas)
        return Node(workload, Document(values.place.file, settings, workload=workload))


def _first(tree: Tree, paths: Sequence[str]) -> Setting | None:
    settings = (tree.get(*path.split("/")).setting(path.replace("/", ".")) for path in paths)
    return next((setting for setting in settings if setting.value), None)


def _image_settings(reader: Reader, image: Image, process: Process) -> Iterator[Setting]:
    variables = process.environment
    derived = image.derive({name: value for name, value in variables.items() if value.text})
    yield from (evolve(setting, name=name) for name, setting in derived.items())
    for name, variable in variables.items():
        if name in image.names:
            yield evolve(variable, name=image.names[name])
        elif "." in name and reader.knows(name):
            if image.ignores:
                raise InputError(variable.place, f"{name}: {image.ignores}")
            yield variable
