"""Makes Go's scheduler repeatable: `python overlay.py && go build -overlay overlay/overlay.json`.

It writes edited copies of four files of the installed runtime to ./overlay, and leaves the
installation unchanged. Run it again after upgrading Go.
"""

import json
import re
import subprocess
import sys
from pathlib import Path

KNOWN = "go1.27"
EDITS = {
    # The choice among the ready cases of a select.
    "select.go": ("j := cheaprandn(uint32(norder + 1))", "j := bubbleRand() % uint32(norder+1)"),
    # The order of timers that expire together.
    "time.go": ("t.rand = cheaprand()", "t.rand = bubbleRand()"),
    # The order of small maps. Caches create maps on first use, so this must not advance the seed.
    "rand.go": (
        "func maps_rand() uint64 {",
        "func maps_rand() uint64 { if getg().bubble != nil { return BubbleSeed >> 60 }",
    ),
    # On a busy machine, a time slice of 10 ms can end anywhere.
    "proc.go": ("const forcePreemptNS = 10 * 1000 * 1000", "const forcePreemptNS = 1e9"),
}
RUNTIME = """package runtime

var BubbleSeed uint64

func bubbleRand() uint32 {
	if getg().bubble == nil {
		return cheaprand()
	}
	BubbleSeed = BubbleSeed*6364136223846793005 + 1442695040888963407
	return uint32(BubbleSeed >> 32)
}
"""
HARNESS = """package harness

import "runtime"

func init() { runtimeSeed = &runtime.BubbleSeed }
"""


def overlaid(version: str, runtime: Path) -> dict[Path, str]:
    """The new text of each file. Raises ValueError for an unknown toolchain."""
    if not re.match(rf"{re.escape(KNOWN)}\.\d", version):
        raise ValueError(f"the toolchain is {version}, but only {KNOWN} is known")
    harness = Path(__file__).resolve().with_name("harness")
    texts = {runtime / "bubblerand.go": RUNTIME, harness / "overlaid.go": HARNESS}
    for name, (old, new) in EDITS.items():
        text = (runtime / name).read_text("utf-8")
        if text.count(old) != 1:
            raise ValueError(f"{runtime / name} differs from that of {KNOWN}")
        texts[runtime / name] = text.replace(old, new)
    return texts


def main() -> None:
    index = Path("overlay/overlay.json").absolute()
    # The overlay of an earlier toolchain must not outlast a refusal.
    index.unlink(missing_ok=True)
    settings = subprocess.check_output(["go", "env", "GOVERSION", "GOROOT"], text=True)
    version, _, root = settings.strip().partition("\n")
    texts = overlaid(version or "unnamed", Path(root, "src/runtime"))
    index.parent.mkdir(exist_ok=True)
    copies = {str(path): str(index.with_name(f"{path.name}.txt")) for path in texts}
    for path, text in texts.items():
        Path(copies[str(path)]).write_text(text, "utf-8")
    index.write_text(json.dumps({"Replace": copies}))


if __name__ == "__main__":
    try:
        main()
    except (OSError, ValueError, subprocess.CalledProcessError) as error:
        sys.exit(f"overlay.py: {error}: build without the overlay")
