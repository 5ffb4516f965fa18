"""Root modules, their files of variables, and the resources that they declare."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.formats.tree import load
from splitbrain.configuration.platforms.expressions import FAILURES, plain
from splitbrain.configuration.platforms.terraform.evaluation import (
    Configuration,
    Instance,
    Lazy,
    Module,
)
from splitbrain.configuration.platforms.terraform.syntax import parse
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace, read_file
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

_LOCAL_MODULE = re.compile(r'(?m)^\s*source\s*=\s*"(\.[^"]*)"')


def roots(sources: Sequence[Source]) -> list[Source]:
    """Return one file of each folder that no other folder calls as a module."""
    called = {
        ospath.normpath(Path(source.file).parent / path)
        for source in sources
        for path in _LOCAL_MODULE.findall(source.text)
    }
    folders = {ospath.normpath(Path(source.file).parent): source for source in sources}
    return [source for folder, source in folders.items() if folder not in called]


def modules_of(root: Source, sources: Sequence[Source]) -> set[str]:
    """Return the files of a root module and of those that it calls, even with a count of zero."""
    folders = [ospath.normpath(Path(root.file).parent)]
    files = set()
    for folder in folders:
        for source in sources:
            if ospath.normpath(Path(source.file).parent) != folder:
                continue
            files.add(source.file)
            called = (ospath.normpath(Path(folder, p)) for p in _LOCAL_MODULE.findall(source.text))
            folders += {*called} - {*folders}
    return files


def variants(source: Source) -> list[Path | None]:
    """Return the files of variables that a user may choose from."""
    folder = Path(source.file).parent
    files = (
        path
        for pattern in ("*.tfvars", "*/*.tfvars", "*.tfvars.json", "*/*.tfvars.json")
        for path in folder.glob(pattern)
    )
    own = (p for p in files if p.parent == folder or not any(p.parent.glob("*.tf")))
    return [*sorted({*own} - {*_automatic(folder)})] or [None]


def _automatic(folder: Path) -> list[Path]:
    groups = (
        sorted(path for end in ("", ".json") for path in folder.glob(f"{name}.tfvars{end}"))
        for name in ("terraform", "*.auto")
    )
    return [path for group in groups for path in group]


def declared(source: Source, variant: Path | None, workspace: Workspace) -> list[Instance]:
    """Return the resources and remote modules of a root module. Raises InputError and LimitError."""
    folder = Path(source.file).parent
    place = source.place()
    configuration = Configuration(workspace, folder)
    given: dict[str, Lazy] = {}
    root = Module(configuration, folder, configuration.body(folder, place), given)
    patterns = ("*/" * depth + "terragrunt.hcl" for depth in range(5))
    for path in (path for p in patterns for path in (workspace.root or folder).glob(p)):
        text = read_file(path).text if workspace.find(path, place) else ""
        if path.parent.samefile(folder) or re.search(
            rf'/{re.escape(folder.resolve().name)}/*["?]', text
        ):
            raise UnknownValueError(Place(str(path), 1), "Terragrunt's inputs are not applied")
    for path in filter(None, (*_automatic(folder), variant)):
        if not workspace.find(path, place):
            continue
        if path.suffix == ".json":
            data = plain(load(workspace.read(path))[0])
            given |= dict.fromkeys(data, Lazy(data.get))
        else:
            values = Instance(root, parse(workspace.read(path)), "", {})
            given |= dict.fromkeys(values.block.attributes, Lazy(values.argument))
    return list(_instances(root, counted=True))


def _instances(module: Module, counted: bool) -> Iterator[Instance]:
    for block in (*module.body.named("resource"), *module.body.named("module")):
        for instance in module.instances(block):
            try:
                child = instance.child if block.labels[0] == "module" else None
            except FAILURES:
                child = None
            if child:
                yield from _instances(child, counted and instance.counted)
            else:
                instance.counted &= counted
                yield instance
