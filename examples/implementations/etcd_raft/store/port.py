"""Copies this example to a new folder, and builds it against another release of etcd's raft."""

import argparse
import re
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).parent
CURRENT = "go.etcd.io/raft/v3"
SIMPLE, JOINT = ("_older/values.go", "_older/simple.go"), ("_older/values.go", "_older/joint.go")
#: The package of each series, and the files for its API. Go cannot fetch 3.4 by its version.
SERIES = {
    "3.2": ("github.com/coreos/etcd/raft", SIMPLE),
    "3.3": ("github.com/coreos/etcd/raft", SIMPLE),
    "3.5": ("go.etcd.io/etcd/raft/v3", JOINT),
    "3.6": (CURRENT, JOINT),
    "3.7": (CURRENT, ("api.go",)),
}
#: The first of these series that supports each option.
INTRODUCED = {
    "forwards": "3.3",
    "apply_bytes": "3.5",
    "uncommitted_bytes": "3.5",
    "joint": "3.5",
    "limits_inflight_bytes": "3.6",
    "late_flush": "3.6",
    "late_apply": "3.6",
}


def without_newer_options(adapter: str, series: str) -> str:
    """Replace each option that the series lacks with its default, so that no hunt varies it."""
    for name, first in INTRODUCED.items():
        if series < first:
            adapter = re.sub(rf"( {name}: \w+ = )option\((\w+),.*", r"\1\2", adapter)
    return adapter


def port(release: str, folder: Path) -> None:
    package, api = SERIES[release[:3]]
    folder.mkdir(parents=True)
    for name in "etcd_store.py", "membership.py":
        text = (HERE / name).read_text()
        text = without_newer_options(text, release[:3])
        (folder / name).write_text(text.replace("raft 3.7.0", f"raft {release}"))
    for file in {*HERE.glob("*.go")} - {HERE / "api.go"} | {HERE / name for name in api}:
        (folder / file.name).write_text(file.read_text().replace(CURRENT, package))
    shutil.copytree(HERE / "../../starters/go/harness", folder / "harness")
    module = package.removesuffix("/raft")
    version = release if module == package else f"{release}+incompatible"
    (folder / "go.mod").write_text(f"module starter\n\ngo 1.27\n\nrequire {module} v{version}\n")
    subprocess.run(["go", "build", "-mod=mod", "-o", "driver"], cwd=folder, check=True)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", help="such as 3.2.32")
    parser.add_argument("folder", type=Path)
    args = parser.parse_args()
    if not (re.fullmatch(r"\d\.\d\.\d[\w.-]*", args.release) and args.release[:3] in SERIES):
        parser.error(f"{args.release} is not a release of the series {', '.join(SERIES)}")
    try:
        port(args.release, args.folder)
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"cannot build {args.release} in {args.folder}: {error}")
