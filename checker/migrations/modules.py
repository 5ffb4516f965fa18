"""The top-level packages of release 34e2fff, as aliases of the current modules."""

import sys
from functools import partial
from importlib import import_module
from importlib.abc import Loader
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import ModuleType
from typing import Any

from splitbrain.migrations.knobs import with_old_knobs
from splitbrain.migrations.removed import KNOBS
from splitbrain.migrations.variants import shipped_bases
from splitbrain.spec.protocol import Protocol

_TRACES = (
    "dot drawing errors files itf itf_reader layout lettering messages partitions picture plain"
    " render replay svg table trace"
)
#: Old module -> the modules under `splitbrain` that now hold its names, in search order.
MODULES = {
    "checker": ".",
    "checker.catalogue": ".catalogue.catalogue",
    "checker.checking": ".checks.check .checks.plan",
    "checker.cli": ".cli",
    "checker.cli.main": ".cli.main",
    "checker.configuration": ".migrations.configuration .configuration.settings",
    "checker.environment": ".semantics.environment",
    "checker.errors": ".errors",
    "checker.network": ".semantics.network .spec.protocol",
    "checker.properties": ".spec.properties .search.monitor",
    "checker.protocol": ".spec.protocol",
    "checker.recording": ".runs.recording",
    "checker.reference": ".search.api .search.exhaustive",
    "checker.registry": ".loading.registry",
    "checker.system": ".semantics.system .semantics.state",
    "checker.values": ".spec.values",
    "models": "",
    **{f"models.{name}": f".models.{name}.model .models.{name}.bugs" for name in KNOBS},
    "models.elasticsearch_publishing": ".models.elasticsearch.publishing .models.elasticsearch.node",
    "models.raft_server": ".models.raft.server",
    "models.zab_disk": ".models.zab.synchronization",
    "models.zab_election": ".models.zab.election",
    "models.zab_recovery": ".models.zab.discovery .models.zab.synchronization .models.zab.model",
    "models.zab_server": ".models.zab.server",
    "properties": "",
    "properties.atomic_commit": ".properties.atomic_commit",
    "properties.broadcast": ".properties.broadcast",
    "properties.commit": ".properties.commit",
    "properties.consensus": ".migrations.view .properties.consensus",
    "properties.election": ".properties.election .properties.fencing .properties.membership",
    "properties.replication": ".properties.replication .properties.reads",
    "properties.views": ".migrations.view",
    "traces": "",
    **{f"traces.{name}": f".traces.{name}" for name in _TRACES.split()},
    "traces.story": ".traces.story .traces.cells .traces.actions",
}
#: Old function or class -> its current module and name.
RENAMED = {
    "checker.checking.Plan": (".migrations.plan", "plan_with_options"),
    "checker.checking.chosen": (".checks.plan", "select_properties"),
    "checker.checking.world": (".checks.plan", "change_environment"),
    "traces.itf_reader.Node": (".traces.itf_reader", "ItfNode"),
    "traces.layout.Row": (".traces.layout", "LayoutRow"),
    "traces.messages.Flight": (".traces.messages", "MessageFlight"),
    "traces.story.Cell": (".traces.cells", "LaneCell"),
    "traces.story.Sent": (".traces.cells", "SentMessage"),
    "traces.table.render_table": (".traces.text", "whole_trace"),
    "traces.table.table_text": (".traces.text", "trace_text"),
}


def alias_spec(name: str, found: ModuleSpec | None) -> ModuleSpec | None:
    """The alias of an old module, unless the user has a module or package of that name."""
    parent = sys.modules.get(name.rpartition(".")[0])
    # A plain directory, such as `models/`, has no `__file__` and never hid the installed package.
    is_users = getattr(parent, "__file__", None) or (found and not _is_checkout(found))
    if is_users or name not in MODULES:
        return found
    return ModuleSpec(name, _AliasLoader(), is_package=True)


def print_import_notice(file: Path, package: str) -> None:
    """Print a deprecation notice on stderr if this package is an alias."""
    if isinstance(getattr(sys.modules.get(package), "__loader__", None), _AliasLoader):
        current = "splitbrain" if package == "checker" else f"splitbrain.{package}"
        print(
            f"warning: {file}: the package {package} is deprecated; import from {current}",
            file=sys.stderr,
        )


def _is_checkout(spec: ModuleSpec) -> bool:
    """Whether a package is one of splitbrain's own source directories, found in a clone."""
    places = spec.submodule_search_locations or ()
    return any((Path(place).parent / "checker/migrations/removed.py").is_file() for place in places)


class _AliasLoader(Loader):
    def exec_module(self, module: ModuleType) -> None:
        vars(module)["__getattr__"] = partial(_lookup, module.__name__)


def _namespace(target: str) -> dict[str, Any]:
    module = import_module(target, "splitbrain")
    if target == ".":
        # The names of models are lazy, and the use of one binds all.
        module.__getattr__("Protocol")
    return vars(module)


def _lookup(module: str, name: str) -> Any:
    if renamed := RENAMED.get(f"{module}.{name}"):
        return getattr(import_module(renamed[0], "splitbrain"), renamed[1])
    members = {
        key: value
        for target in reversed(MODULES[module].split())
        for key, value in _namespace(target).items()
        if not key.startswith("_") and not isinstance(value, ModuleType)
    }
    if name == "__all__":
        return list(members)
    if name not in members:
        raise AttributeError(f"module {module!r} has no attribute {name!r}")
    value = members[name]
    if isinstance(value, type) and issubclass(value, Protocol) and shipped_bases(value):
        return with_old_knobs(members[name])
    return value
