"""The linearizability tester on Jepsen's histories of etcd: `python -m benchmarks.histories CLONE`.

CLONE is a checkout of github.com/anishathalye/porcupine, whose tests have the expected verdicts.
"""

import re
import sys
from pathlib import Path
from time import process_time

from splitbrain.properties.objects import Register
from splitbrain.spec.linearizability.linearization import Operation, is_linearizable


def read_history(file: Path) -> list[Operation]:
    """The operations of a log. One that has timed out has no answer."""
    history, latest = list[Operation](), dict[str, int]()
    lines = re.findall(r"- (\d+)\s+:(\w+)\s+:(read|write|cas)\s+(.*)", file.read_text())
    for at, (client, status, name, text) in enumerate(lines):
        numbers = tuple(map(int, re.findall(r"\d+", text)))
        if status == "invoke":
            latest[client] = len(history)
            history.append(Operation(name.replace("cas", "compare_and_set"), numbers, at))
        elif "timed-out" not in text:
            result = next(iter(numbers), None) if name == "read" else status == "ok"
            history[latest[client]] = history[latest[client]]._replace(end=at, result=result)
    return history


def main(clone: Path) -> None:
    """Print how many verdicts agree."""
    tests = (clone / "porcupine_test.go").read_text()
    expected = dict(re.findall(r"(?m)^\s*checkJepsen\(t, (\d+), (true|false)\)", tests))
    files = (clone / f"test_data/jepsen/etcd_{int(number):03}.log" for number in expected)
    histories, begun = [*map(read_history, files)], process_time()
    verdicts = [str(is_linearizable(Register(None), history)).lower() for history in histories]
    agreed = sum(a == b for a, b in zip(verdicts, expected.values(), strict=True))
    print(
        f"{agreed} of {len(expected)} verdicts agree; {verdicts.count('false')} histories are not"
        f" linearizable; {process_time() - begun:.1f} CPU s"
    )


if __name__ == "__main__":
    main(Path(sys.argv[1]))
