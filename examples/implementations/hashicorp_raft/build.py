"""Builds the driver with the starter's overlay of Go's runtime, so that its runs repeat.

Go chooses at random among the ready cases of a `select`. That decides, for example, whether a deposed
leader sends once more before it stops.
"""

import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

FOLDER = Path(__file__).resolve().parent
OVERLAY_SCRIPT = FOLDER.parent / "starters/go_threads/overlay.py"


def build(*flags: str) -> None:
    subprocess.check_call(["go", "build", *flags, "-o", "driver", "."], cwd=FOLDER)


def build_with_overlay() -> None:
    # In a shared folder, simultaneous builds would overwrite each other's overlay.
    with TemporaryDirectory() as scratch:
        subprocess.check_call([sys.executable, OVERLAY_SCRIPT], cwd=scratch)
        build(f"-overlay={scratch}/overlay/overlay.json")


def main() -> None:
    try:
        build_with_overlay()
    except subprocess.CalledProcessError:
        # The script refuses an unknown release, and Go refuses to overlay its module cache.
        build()
        print("warning: built without the overlay, so some runs will not repeat: install Go 1.26")


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"build.py: {error}")
