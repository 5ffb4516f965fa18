"""The on-disk cache of kernels, beside the sources or in the user's cache folder.

It holds object files, and a list of them for each version of the sources, so versions can share it.
A kernel may have a *draft*: unoptimised code that takes a fraction of the time to generate, and
runs at less than half the speed.
"""

import time
from contextlib import suppress
from functools import cache
from pathlib import Path

from splitbrain.table.native import private_files
from splitbrain.table.native.private_files import DAY, PART

#: The suffix of object files.
CODE = ".kernel"
#: The suffix of lists of object files.
LIST = ".kernels"
#: The suffix of the file with the time that searches have spent on drafts.
TALLY = ".seconds"
#: Precedes the suffix in the names of drafts and of their list.
DRAFT = ".draft"
#: The entry symbol of an object file.
ENTRY = "kernel"
#: The prefix of the symbols by which object code refers to linked functions.
SYMBOL = "splitbrain."

#: The lifetime of an unread list, in seconds.
_LISTS_LAST = 30 * DAY
#: The maximum number of lists.
_MOST_LISTS = 100


write = private_files.write


@cache
def folders() -> tuple[Path, ...]:
    """The cache folders, in order of preference."""
    parents = Path(__file__).parent / "__pycache__", private_files.user_folder()
    return tuple(parent / "kernels" for parent in parents if parent and parent.is_absolute())


def writable_folder() -> Path | None:
    """The first usable cache folder, created if necessary."""
    for folder in folders():
        if private_files.make_folder(
            folder, 0o700 if folder.parent.name == "splitbrain" else 0o755
        ):
            return folder
    return None


def read(name: str, *more: Path) -> bytes | None:
    """The content of a valid cached file, or None.

    Args:
        more: Additional folders to search.
    """
    for folder in (*folders(), *more):
        content = private_files.read(folder, name, in_use=name.endswith(LIST))
        if content is not None:
            return content
    return None


def remove_unused(folder: Path) -> None:
    """Remove lists that have not been read recently, and object files that no list names."""
    now = time.time()
    changed: dict[Path, float] = {}
    for file in folder.iterdir():
        if file.suffix in (CODE, LIST, TALLY, PART):
            with suppress(OSError):
                changed[file] = file.stat().st_mtime
    lists = sorted((file for file in changed if file.suffix == LIST), key=changed.__getitem__)
    kept = [file for file in lists[-_MOST_LISTS:] if changed[file] > now - _LISTS_LAST]
    used = {name for file in kept for name in (read(file.name, folder) or b"").decode().split()}
    for file, when in changed.items():
        # Another process may have just written code, and not yet its list.
        unused = file not in kept if file.suffix == LIST else when < now - DAY
        if unused and file.name not in used:
            with suppress(OSError):
                file.unlink()
