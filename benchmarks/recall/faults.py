"""The faults of real code, and how they are planted in a copy of a library."""

import tomllib
from pathlib import Path
from string import Template

from attrs import frozen

#: The environment variable that names the active fault. Without it, the copy behaves as the original.
VARIABLE = "PLANTED_FAULT"


@frozen
class Edit:
    """Replaces the first `find` that follows `after`, which must be unique in the file.

    In `put`, `$found` is the replaced text, and `$fault` is true while the fault is active.
    """

    file: str
    after: str
    find: str
    put: str

    def apply(self, folder: Path, condition: str) -> None:
        """Change the file. Raises ValueError if the edit does not fit."""
        path = folder / self.file
        head, _, tail = path.read_text("utf-8").partition(self.after)
        if self.after in tail or self.find not in tail:
            raise ValueError(f"{path}: expected one {self.after!r}, followed by {self.find!r}")
        replacement = Template(self.put).substitute(found=self.find, fault=condition)
        path.write_text(head + self.after + tail.replace(self.find, replacement, 1), "utf-8")


@frozen
class Fault:
    """fix: the library's commit that the edits revert. A textbook fault has none."""

    name: str
    library: str
    adapter: str
    edits: tuple[Edit, ...]
    fix: str = ""


def read_faults(set_name: str) -> list[Fault]:
    """The faults of the set "tuning" or "set-aside"."""
    path = Path(__file__).with_name(set_name.replace("-", "_") + ".toml")
    faults = []
    for name, fields in tomllib.loads(path.read_text("utf-8")).items():
        edits = tuple(Edit(**edit) for edit in fields.pop("edits"))
        faults.append(Fault(name=name, edits=edits, **fields))
    return faults
