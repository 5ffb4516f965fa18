"""Builds the driver with the starter's overlay of Go's runtime, so that its runs repeat.

Go chooses at random among the ready cases of a `select`. That decides, for example, whether a deposed
leader sends once more before it stops.

The harness in ../starters/go_threads shares some files with the harness in ../starters/go. The overlay
adds those too, so a plain `go build` fails here.
"""

import json
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

FOLDER = Path(__file__).resolve().parent
OVERLAY_SCRIPT = FOLDER.parent / "starters/go_threads/overlay.py"


def shared_files() -> dict[str, str]:
    """The source of each file that the harness lacks. The paths are relative, as in go.mod."""
    source = FOLDER.parent / "starters/go/harness"
    paths = [source / "debug.go", *source.glob("plan_*.go")]
    return {f"../starters/go_threads/harness/{path.name}": str(path) for path in paths}


def runtime_files(scratch: Path) -> dict[str, str]:
    subprocess.check_call([sys.executable, OVERLAY_SCRIPT], cwd=scratch)
    files: dict[str, str] = json.loads((scratch / "overlay/overlay.json").read_bytes())["Replace"]
    return files


def build(files: dict[str, str], scratch: Path) -> None:
    overlay = scratch / "build.json"
    overlay.write_text(json.dumps({"Replace": files}))
    subprocess.check_call(["go", "build", f"-overlay={overlay}", "-o", "driver", "."], cwd=FOLDER)


def main(scratch: Path) -> None:
    try:
        build(shared_files() | runtime_files(scratch), scratch)
    except subprocess.CalledProcessError:
        # The script refuses an unknown release, and Go refuses to overlay its module cache.
        build(shared_files(), scratch)
        print("warning: built without the overlay, so some runs will not repeat: install Go 1.27")


if __name__ == "__main__":
    try:
        # In a shared folder, simultaneous builds would overwrite each other's overlay.
        with TemporaryDirectory() as scratch:
            main(Path(scratch))
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"build.py: {error}")
