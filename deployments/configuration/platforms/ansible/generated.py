"""The inventories that Terraform writes with a `local_file`."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.formats.tree import load
from splitbrain.configuration.platforms.ansible.inventory import Inventory, extend
from splitbrain.configuration.platforms.ansible.project import Project
from splitbrain.configuration.platforms.expressions import FAILURES, to_text
from splitbrain.configuration.platforms.terraform.evaluation import Instance
from splitbrain.configuration.platforms.terraform.resources import LOCAL_FILES
from splitbrain.configuration.platforms.terraform.root import declared, roots, variants
from splitbrain.configuration.shell.text import UNKNOWN, LimitError, known, names
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

_NAME = re.compile(r"(?i)(?:host|inventor)[^/]*(?:/[^/]+)?$|\.ini$")
#: An attribute with one name or address of a machine.
_ADDRESS = re.compile(r"(?i)(?:ip|ipv4|address|name|fqdn|dns|network_interface)$")
_UNREADABLE = (InputError, LimitError, RecursionError, *FAILURES)


def generated_inventories(workspace: Workspace) -> list[Inventory]:
    """Return those whose hosts are all known, for each file of Terraform variables."""
    workspace = evolve(workspace, environ={}, used=set())
    found: list[Inventory] = []
    paths = (path for path in workspace.walked if path.suffix == ".tf")
    modules = [Source(str(path), workspace.text(path)) for path in paths]
    if any("local_" in source.text for source in modules):
        for root in roots(modules):
            with suppress(*_UNREADABLE):
                resources = (x for v in variants(root) for x in declared(root, v, workspace))
                for inventory in (
                    i for x in resources if x.kind in LOCAL_FILES for i in _written(x)
                ):
                    if inventory not in found:
                        found.append(inventory)
    return found


def _written(file: Instance) -> Iterator[Inventory]:
    with suppress(*_UNREADABLE):
        name = known(to_text(file.argument("filename")))
        configuration = file.module.configuration
        if not (file.counted and _NAME.search(name)):
            return
        path = Path(ospath.normpath(configuration.folder / name))
        text = UNKNOWN.sub(lambda m: _filled(m, file), to_text(file.argument("content")))
        source = Source(str(path), text, places=(file.block.place,) * (text.count("\n") + 1))
        inventory = Inventory(path, writer=file.block.place)
        extend(inventory, source, lambda: load(source)[0])
        if inventory.hosts:
            yield inventory


def _filled(unknown: re.Match[str], file: Instance) -> str:
    """Name a machine's address. Any other unknown text may only be the value of a variable."""
    owner = file.module.configuration.owners.get(unknown[0])
    (name,) = names(unknown[0])
    if owner and owner.counted and owner.kind != "module" and _ADDRESS.search(name):
        return re.sub(r"_+", "-", name)
    line = unknown.string[: unknown.start()].rpartition("\n")[2]
    return unknown[0] if re.search(r"""[\w"](?: *=|: )""", line) else known(unknown[0])


def _is_near(inventory: Inventory, project: Project) -> bool:
    """Whether it is written where the playbook's own inventories would be."""
    return Path(project.place.file).parent in inventory.path.parents[:3] or (
        inventory.path in map(Path, map(ospath.normpath, project.option("inventory")))
    )


def for_playbook(generated: Sequence[Inventory], project: Project) -> list[Inventory]:
    """Return those that are written near a playbook, or else all."""
    return [inventory for inventory in generated if _is_near(inventory, project)] or [*generated]
