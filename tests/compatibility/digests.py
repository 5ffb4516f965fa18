"""Write `checker/migrations/released_digests.json`, by which checkpoints of earlier releases resume.

    python -m tests.compatibility.digests [FILE...]

Each FILE is recorded as having the same transitions and tables as in the latest release, although
its code differs. The command needs the Git history.

Under `modules`, the output has for each released module of `models/` and `properties/`:

    code_of_text      the code digest of each released version, by the digest of its text
    same_transitions  for a code digest, those of the released versions that behave alike

`corrected` is written by hand. It lists the uses of a model to which `same_transitions` does not apply:

    parameters          With `check_quorum`, the Raft model of 0.2.0 has other transitions.
    overridden_methods  A subclass of Paxos that overrides `acceptors` has other quorums in 0.10.0.
"""

import argparse
import io
import json
import subprocess
import tarfile
from pathlib import Path, PurePath

from splitbrain.search.checkpoints.code_digest import code_digest, text_digest
from tests.support.places import ROOT

#: The commits of the releases since 0.2.0, oldest first. Checkpoints of 0.1.0 never resume.
RELEASES = (
    "7604aed",
    "0b7b5c48",
    "eba818e2",
    "8ef3e11b",
    "894fc0d9",
    "b48d6fca",
    "8e0d6be5",
    "1785a50b",
    "a75c0728",
    "130c6fc9",
    "1c455577",
)
OUTPUT = ROOT / "checker/migrations/released_digests.json"


def module_name(file: PurePath) -> str:
    """The installed name of a file whose path is relative to the repository."""
    return ".".join(("splitbrain", *file.with_suffix("").parts)).removesuffix(".__init__")


def released_sources(commit: str) -> dict[str, bytes]:
    """The source of the models and properties of a release, by module."""
    command = ["git", "-c", "core.autocrlf=false", "archive", commit, "models", "properties"]
    sources = {}
    with tarfile.open(fileobj=io.BytesIO(subprocess.check_output(command, cwd=ROOT))) as archive:
        for name in archive.getnames():
            if name.endswith(".py") and not name.startswith("models/systems/"):
                sources[module_name(PurePath(name))] = archive.extractfile(name).read()
    return sources


def record_same_transitions(entry: dict, released: bytes, edited: bytes) -> None:
    """Let edited code resume all checkpoints that the released code resumes."""
    old = code_digest(released)
    new = code_digest(edited)
    if new != old:
        same_transitions = entry.setdefault("same_transitions", {})
        same_transitions[new] = sorted({old, *same_transitions.get(old, ())})


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("files", nargs="*", type=Path, metavar="FILE")
    files = parser.parse_args().files
    digests = json.loads(OUTPUT.read_bytes())
    modules = digests["modules"]
    for commit in RELEASES:
        for module, source in released_sources(commit).items():
            entry = modules.setdefault(module, {"code_of_text": {}})
            entry["code_of_text"][text_digest(source)] = code_digest(source)
    latest = released_sources(RELEASES[-1])
    for file in files:
        if not file.is_file() or not file.resolve().is_relative_to(ROOT):
            parser.error(f"{file} is not a file of this repository")
        module = module_name(file.resolve().relative_to(ROOT))
        if module not in latest:
            parser.error(f"{file} is not a model or property of the latest release")
        record_same_transitions(modules[module], latest[module], file.read_bytes())
    OUTPUT.write_text(json.dumps(digests, indent=1, sort_keys=True) + "\n", newline="\n")


if __name__ == "__main__":
    main()
