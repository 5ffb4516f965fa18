"""Helm releases, as Flux, Argo CD, k3s, helmfile, kustomize and `helm install` declare them."""

import os
import re
import shlex
from collections.abc import Iterator, Sequence
from functools import reduce
from itertools import pairwise

from attrs import evolve, frozen

from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.platforms.declarations import command_folder, path_of, read_reference
from splitbrain.configuration.platforms.kubernetes import kustomization
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

_COMMAND = re.compile(r"(?m)^(?![ \t@]*echo)[^#\n]*?\bhelm3? ((?:\\\n|[^\n;&|#])*)")
_OWN_FOLDER = re.compile(
    r"(?:\$\( ?cd (?:-- )?)?\$\( ?dirname (?:-- )?\$\{?(?:0|BASH_SOURCE(?:\[0\])?)\}? ?\)"
    r"(?:(?: [^()]*?)? ?(?:&&|;) pwd(?: -P)? ?\))?"
)
#: The text of a resource that installs a chart.
TERRAFORM = re.compile(r'(?m)^resource "?helm_release\b.*(?:\n(?!\}|resource ).*)*')
_SWITCH = re.compile(
    r"-[ig]|--(?:install|create-namespace|wait[\w-]*|atomic|debug|force|generate-name|devel|verify"
    r"|cleanup-on-fail|dependency-update|no-hooks|skip-[\w-]+|re\w+-values|replace|dry-run)|--[\w-]+=.*"
)
#: The fields of a kustomization that may change a chart's workloads.
_EDITS = re.compile(
    r"patches|replicas|images|components|transformers|replacements|name(?:Pre|Suf)fix"
)
_UNAPPLIED = (
    *("valuesFrom", "valuesFile", "valuesFiles", "valueFiles", "valuesSecrets", "postRenderers"),
    *("fileParameters", "secrets", "valuesTemplate", "setTemplate", "setString", "inherit"),
    *("strategicMergePatches", "jsonPatches", "transformers", "postRenderer", "patchesFrom"),
)


@frozen
class Release:
    """A chart with its values, lowest precedence first."""

    chart: Tree
    #: Mappings, and the paths of values files.
    layers: tuple[Tree, ...]
    #: Further sources of values, and changes to the rendered manifests.
    unapplied: tuple[Tree, ...] = ()
    #: Of the chart, if it is pinned.
    version: Tree | None = None

    def values(self, workspace: Workspace) -> Tree:
        """Return the merged values. Raises InputError if they are not all known."""
        for layer in self.layers:
            if re.search(r"\$|\{\{", layer.text):
                raise UnknownValueError(layer.place, "its values file is chosen at run time")
        layers: list[Tree] = []
        for layer in self.layers:
            if layer.text:
                layers += load(read_reference(layer, command_folder(layer), workspace))
            else:
                layers.append(layer)
        if self.unapplied:
            tree = self.unapplied[0]
            raise UnknownValueError(tree.place, "some of its values or patches are not applied")
        return reduce(_merge, filter(None, layers), Tree(self.chart.place, {}))


def _merge(base: Tree, top: Tree) -> Tree:
    if not (isinstance(base.data, dict) and isinstance(top.data, dict)):
        return top
    merged = {key: _merge(base.get(key), value) for key, value in top.data.items()}
    return evolve(base, data=base.data | merged)


def of_resource(resource: Resource) -> Iterator[Release]:
    """Yield the releases that a custom resource installs."""
    spec = resource.tree.get("spec")
    patches = [Tree(problem.location) for problem in resource.unknown]
    spec = spec.get("forProvider") or spec  # Crossplane
    if resource.kind in ("HelmRelease", "HelmChart", "HelmRequest", "Release"):
        chart = spec.get("chart", "spec", "chart") or spec.get("chart", "name") or spec.get("chart")
        files = _unapplied(spec.get("chart", "spec"))
        yield _declared(chart or spec.get("chartRef", "name"), spec, *patches, *files)
    elif resource.kind in ("Application", "ApplicationSet"):
        spec = spec.get("template", "spec") or spec
        for source in spec.get("sources").elements or (spec.get("source"),):
            path = source.get("repoURL" if source.get("path").text == "." else "path")
            if re.fullmatch(r"[\w-]+", path.text):
                path = evolve(path, data=f"./{path.text}")  # A folder, not the name of a chart.
            options = source.get("helm")
            own = tuple(map(_in_repository, options.get("valueFiles").elements))
            if own and all(own):
                options = options.put(Tree(options.place), "valueFiles")
            release = _declared(source.get("chart") or path, options, *patches)
            pinned = source.get("chart") and source.get("targetRevision")
            release = evolve(release, version=pinned or None)
            yield evolve(release, layers=(*own, *release.layers)) if all(own) else release


def _in_repository(name: Tree) -> Tree:
    """Resolve Argo CD's `$values/PATH` from the nearest enclosing folder that has the file."""
    match = re.fullmatch(r"\$[\w-]+/([\w./-]+)", name.text)
    folder = Path(name.place.file).parent
    if match:
        for root in (folder, *folder.parents):
            if match and os.path.isfile(root / match[1]):
                return evolve(name, data=ospath.relpath(root / match[1], folder), missing=())
    return Tree(name.place)


def _unapplied(options: Tree) -> list[Tree]:
    return [tree for tree in map(options.get, _UNAPPLIED) if tree.data]


def _declared(chart: Tree, options: Tree, *others: Tree) -> Release:
    values = options.get("valuesObject") or options.get("valuesContent") or options.get("values")
    layers = list(values.elements or (values,))
    unapplied = [*others, *_unapplied(options)]
    if values.text:
        try:
            layers = load(values.source("values.yaml"))
        except InputError:
            layers = []
            unapplied = [values]
    assigned = options.get("parameters") or options.get("set")
    pairs = [(item.get("name").text, item.get("value")) for item in assigned.elements]
    for name, value in (*pairs, *assigned.entries.items()):
        if re.fullmatch(r"[\w.-]{1,200}", name) and value and not value.text.startswith("{"):
            literal = Tree(value.place) if value.text == "null" else value
            layers.append(Tree(value.place).put(literal, *name.split(".")))
        else:
            unapplied.append(value)
    pins = (options.get(*path, "version") for path in ((), ("chart",), ("chart", "spec")))
    return Release(chart, tuple(layers), tuple(unapplied), next(filter(None, pins), None))


def of_helmfile(source: Source) -> Iterator[Release]:
    """Yield the releases of a helmfile. Those of a templated one have unknown values."""
    if "\nreleases:" not in f"\n{source.text}":
        return
    try:
        entries = [entry for root in load(source) for entry in root.get("releases").elements]
        installed = [entry for entry in entries if entry.get("installed").text != "false"]
        releases = [
            _declared(entry.get("chart") or entry.get("name"), entry) for entry in installed
        ]
    except InputError:
        releases = [*_of_templated_helmfile(source)]
    yield from releases


def _of_templated_helmfile(source: Source) -> Iterator[Release]:
    for match in re.finditer(r"(?m)^[ \t-]*chart: *[\"']?([^\s\"']+)", source.text):
        chart = Tree(source.place_at(match.start()), match[1])
        yield Release(chart, (), (chart,))


def of_kustomizations(sources: Sequence[Source], workspace: Workspace) -> Iterator[Release]:
    """Yield the charts that overlays and their bases inflate, with the edits of all layers."""
    waiting: list[tuple[Source, tuple[Tree, ...]]] = [(s, ()) for s in kustomization.roots(sources)]
    seen = set()
    for source, outer in waiting:
        root = kustomization.parse(source)[0]
        edits = (*outer, *_edits(root))[:1]
        if (key := (path_of(source), bool(edits))) not in seen:
            seen.add(key)
            yield from _inflated(root, edits, workspace)
            waiting += ((base, edits) for base in kustomization.bases(source, workspace))


def _edits(root: Tree) -> Iterator[Tree]:
    yield from (tree for key, tree in root.entries.items() if tree.data and _EDITS.match(key))
    generated = (*root.get("configMapGenerator").elements, *root.get("secretGenerator").elements)
    yield from (tree for tree in generated if tree.get("behavior").text in ("merge", "replace"))


def _inflated(root: Tree, edits: Sequence[Tree], workspace: Workspace) -> Iterator[Release]:
    for entry in kustomization.charts(root, workspace):
        name = entry.get("name") or entry.get("chartName")
        files = entry.get("additionalValuesFiles")
        if "hashicorp" in (entry.get("repo") or entry.get("chartRepoUrl")).text:
            name = evolve(name, data=f"hashicorp/{name.text}")
        inline = entry.get("valuesInline") or entry.get("valuesLocal")
        layers = (entry.get("valuesFile") or entry.get("values"), inline, *files.elements)
        # With another strategy the file takes precedence, or is replaced.
        merge = [entry.get("valuesMerge")] if inline else []
        others = [tree for tree in merge if tree.text not in ("", "override")]
        version = entry.get("version") or entry.get("chartVersion")
        yield Release(name, layers, (*edits, *others), version or None)


def of_commands(source: Source) -> Iterator[Release]:
    """Yield the releases that the commands of a script or a Makefile install."""
    if "helm" not in source.text:
        return
    for match in _COMMAND.finditer(source.text):
        try:
            words = shlex.split(match[1].replace("\\\n", " "))
        except ValueError:
            words = match[1].split()
        options = list(_options([_expanded(word, source.text) for word in words]))
        operands = [value for name, value in options if not name and ">" not in value][:3]
        if len(operands) > 1 and _installs(operands[0], source.text):
            name = operands[1] if "$" in operands[-1] else operands[-1]
            options.remove(("", operands[0]))
            yield _installed(Tree(source.place_at(match.start()), name), options)


def _installs(verb: str, script: str) -> bool:
    """Whether a subcommand is `install` or `upgrade`, or a variable that is set to one of them."""
    variable = re.fullmatch(r"\$\{?(\w+)\}?", verb)
    if variable:
        return bool(re.search(rf"""\b{variable[1]}=["']?(?:install|upgrade)\b""", script))
    return verb in ("install", "upgrade")


def _expanded(word: str, script: str, depth: int = 4) -> str:
    """Replace the variables that a script sets once, to a constant or to its own folder."""

    def value(reference: re.Match[str]) -> str:
        name = reference[1] or reference[2]
        writes = re.findall(rf"\b{name} *[:?+]?=|\b(?:for|read) .*\b(?<![${{]){name}\b", script)
        # An indented assignment may be conditional.
        line = re.search(rf"(?m)^(?:export |readonly )?{name} *[:?]?= *(.*)", script)
        text = re.sub(r"[\"']| +#.*", "", line[1]).strip() if line and len(writes) == 1 else ""
        if _OWN_FOLDER.fullmatch(text):
            return "."
        text = _expanded(text, script, depth - 1) if depth and text.count("$") < 3 else text
        return text if re.fullmatch(r"[\w./:@=-]{1,200}", text) else reference[0]

    return re.sub(r"\$(?:[{(](\w+)[})]|(\w+))", value, word, count=8)


def _options(words: list[str]) -> Iterator[tuple[str, str]]:
    """Yield each option with its value. An operand has the name ""."""
    for before, word in pairwise(["", *words]):
        if before.startswith("-") and not _SWITCH.fullmatch(before):
            yield before, word
        elif _SWITCH.fullmatch(word):
            yield word.partition("=")[::2]
        elif not word.startswith("-"):
            yield "", word


def _installed(chart: Tree, options: list[tuple[str, str]]) -> Release:
    place = chart.place
    files = []
    unapplied = []
    assigned: dict[str, Tree] = {}
    for name, value in options:
        if name in ("-f", "--values"):
            files += [Tree(place, path) for path in value.split(",")]
        elif name in ("--set", "--set-string"):
            pairs = (pair.partition("=") for pair in value.split(","))
            assigned |= {key: Tree(place, text) for key, _, text in pairs}
        elif name.startswith(("--set-", "--post-", "--reuse-")) or (not name and "$" in value):
            unapplied.append(chart)
    declared = {"values": Tree(place, tuple(files)), "set": Tree(place, assigned)}
    declared["version"] = Tree(place, dict(options).get("--version", ""))
    return _declared(chart, Tree(place, {k: v for k, v in declared.items() if v.data}), *unapplied)
