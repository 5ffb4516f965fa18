"""Checkpoint options and identity, independent of the engine that writes the files."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any, ClassVar

import attrs

from splitbrain.search.checkpoints.model_code import ModelCode
from splitbrain.search.checkpoints.stage import Stage
from splitbrain.spec.claims.majority import SUFFIX

#: The default interval between checkpoints, in seconds.
DEFAULT_INTERVAL_SECONDS = 180.0
#: Increase this when a change to the engine alters the states, their numbering or a verdict. The
#: search of a checkpoint with another revision is repeated. One without a revision has 1.
REVISION = 2
#: The revision of searches with the cut `one-way`.
ONE_WAY_REVISION = 3
#: The revision of searches with a user's `fields=`.
FIELDS_REVISION = 4
#: The revision of searches for `NAME_with_majority`.
MAJORITY_REVISION = 6
#: The revision of searches with partitions for a property that declares `holds="with-majority"`.
DECLARATIONS_REVISION = 7
#: The revision of searches with fading crashes in a set network.
LAST_COPIES_REVISION = 8


@attrs.frozen
class CheckpointPolicy:
    """Checkpoint options.

    Attributes:
        identity, sources: Must match for another search to resume.
        every: The interval in seconds.
        resume: Continue from the checkpoint in `directory`.
    """

    #: The prefix of all file names; a dot and a number follow.
    NAME: ClassVar[str] = "checkpoint"

    #: The single file of a checkpoint in the format of the first release.
    OLD_FILE: ClassVar[str] = "checkpoint.npz"
    #: The subdirectory for the checkpoints of a search that had to start again.
    RESTARTED: ClassVar[str] = "restarted"
    #: That for the searches after one that has decided some of the properties.
    NEXT: ClassVar[str] = "next"

    directory: Path
    identity: Mapping[str, Any]
    sources: ModelCode
    every: float = DEFAULT_INTERVAL_SECONDS
    resume: bool = False
    #: The model's default parameters, in the format of `identity`.
    default_parameters: Mapping[str, str] = attrs.Factory(dict)
    #: Whether a property or history of the user has `fields=`.
    declares_fields: bool = False
    stage: Stage = attrs.field(factory=Stage, eq=False)

    @classmethod
    def part(cls, directory: Path, number: int) -> Path:
        """The path of one file of a checkpoint, numbered from 0."""
        return directory / f"{cls.NAME}.{number}"

    @property
    def resumes(self) -> bool:
        """Whether the current search is the one in the checkpoint."""
        return self.resume and not self.stage.has_moved_on

    def exists(self) -> bool:
        """Whether there is a checkpoint to resume."""
        return self.part(self.directory, 0).is_file() or (self.directory / self.OLD_FILE).is_file()

    def has_next(self) -> bool:
        """Whether the subdirectory for the next search has a checkpoint."""
        return self.part(self.directory / self.NEXT, 0).exists()

    @property
    def revision(self) -> int:
        """The revision of the rules that this search depends on."""
        names = self.identity.get("properties", ())
        scope = self.identity.get("scope", {})
        if (scope.get("network"), scope.get("crash_mode")) == ("set", "fading"):
            return LAST_COPIES_REVISION
        has_sides = scope.get("partitions", "0") != "0"
        if has_sides and any(" with-majority" in name for name in names):
            return DECLARATIONS_REVISION
        if any(SUFFIX in name for name in names):
            return MAJORITY_REVISION
        if self.declares_fields:
            return FIELDS_REVISION
        one_way = "one-way" in scope.get("cuts", "")
        return ONE_WAY_REVISION if one_way else REVISION

    def why_outdated(self, meta: Mapping[str, Any]) -> str:
        """Why the results in a checkpoint with this header may no longer be valid; "" if they are."""
        if meta.get("revision", 1) != self.revision:
            return "it was written by a release whose search rules differ"
        changed = self.sources.find_change(meta["sources"])
        return f"the code of {changed} has changed or is missing" if changed else ""

    def find_difference(self, then: Mapping[str, Any]) -> str:
        """Describe how a search of that identity differs from this one; "" if it can be resumed."""
        for what, here in self.identity.items():
            there = then.get(what)
            if what == "model" and self.sources.is_model_named(str(there)):
                # The Python API names a model by its path. `why_outdated` compares the code.
                continue
            if what == "scope" and isinstance(there, dict):
                # A fault that a later release added could not occur.
                absent = dict.fromkeys(here, "0")
                if "links" in here:
                    absent["links"] = "auto"
                there = absent | there
            if what == "knobs" and isinstance(there, dict):
                # The code is compatible, so a parameter that it has gained defaults to the old rule.
                there = {**self.default_parameters, **there}
            # A search may go deeper than the one that it continues.
            goes_deeper = what == "depth" and type(there) is int and (here is None or here > there)
            if there == here or goes_deeper:
                continue
            return difference("parameters" if what == "knobs" else what, there, here)
        return ""


def difference(what: str, there: Any, here: Any) -> str:
    """Describe how a setting of a checkpoint differs from that of this search."""
    if isinstance(here, dict) and isinstance(there, dict):
        name = next(name for name in {**there, **here} if there.get(name) != here.get(name))
        return difference(f"{what}: {name}", there.get(name), here.get(name))
    return f"its {what} is {there}, here it is {here}"
