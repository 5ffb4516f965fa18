"""Import users' modules from source, never from cached bytecode.

Python validates a `.pyc` file by the source's size and its modification time in whole seconds. After
a quick edit it can run the old code, and a verdict would describe a model that no longer exists.
"""

import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import CodeType, ModuleType
from typing import Any

from splitbrain.spec.ownership import is_library_file


class SourceLoader(SourceFileLoader):
    """Compiles a module from its source."""

    def get_code(self, fullname: str) -> CodeType:
        return compile(self.get_data(self.path), self.path, "exec", dont_inherit=True)


class _SourceFinder:
    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name.partition(".")[0] == "splitbrain":
            return None
        # Editable installs have finders of their own, after the standard one.
        spec = find_later_spec(self, name, path, target)
        if spec and type(spec.loader) is SourceFileLoader and not is_library_file(spec.loader.path):
            spec.loader = SourceLoader(name, spec.loader.path)
        return spec


def find_later_spec(
    finder: Any, name: str, path: Sequence[str] | None, target: ModuleType | None
) -> ModuleSpec | None:
    """Ask the finders that follow this one in `sys.meta_path`."""
    later = sys.meta_path[sys.meta_path.index(finder) + 1 :]
    specs = (f.find_spec(name, path, target) for f in later if hasattr(f, "find_spec"))
    return next(filter(None, specs), None)


_FINDER = _SourceFinder()


def install_finder() -> None:
    """Compile all later imports from source, except libraries and splitbrain itself.

    This stays in effect, because a handler may import a module on its first call.
    """
    if _FINDER not in sys.meta_path:
        sys.meta_path.insert(sys.meta_path.index(PathFinder), _FINDER)
