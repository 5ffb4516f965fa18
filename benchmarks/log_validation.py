"""`python -m benchmarks.log_validation`: the cost of `splitbrain validate` by the length of the log.

It records elections of three real etcd servers, and validates the first tenth of the events and all.
"""

import io
import json
import subprocess
import sys
import tempfile
from contextlib import redirect_stdout
from pathlib import Path
from time import process_time

import click

from benchmarks.tools import ROOT
from splitbrain.cli.main import run

EXAMPLES = ROOT / "examples" / "logs"
REPEATS = 5


def measure(files: list[Path]) -> tuple[int, int, float]:
    """The lines, the states searched, and the least CPU seconds, without the start of Python."""
    words = ["validate", "raft", *map(str, files), "--set", "terms=100000", "--requests", "0"]
    seconds = []
    for _ in range(REPEATS):
        with redirect_stdout(io.StringIO()) as output:
            begun = process_time()
            run([*words, "--time-limit", "120", "--json"])
            seconds.append(process_time() - begun)
        found = json.loads(output.getvalue())
        if found.get("verdict") != "accepted":
            raise click.ClickException(f"the log is not accepted: {found.get('blocked', found)}")
    return found["lines"], found["distinct"], min(seconds)


def first_tenth(files: list[Path]) -> list[Path]:
    """Copies that end just before an election, so that no line lacks its cause."""
    logs = [[*map(json.loads, file.read_text(encoding="utf-8").splitlines())] for file in files]
    events = sorted((event for log in logs for event in log), key=lambda event: event["time"])
    later = events[len(events) // 10 :]
    end = next(event["time"] for event in later if event["state"].get("role") == "candidate")
    copies = [file.with_suffix(".short") for file in files]
    for copy, log in zip(copies, logs, strict=True):
        copy.write_text(
            "".join(f"{json.dumps(event)}\n" for event in log if event["time"] < end),
            encoding="utf-8",
        )
    return copies


@click.command()
@click.option("--elections", type=click.IntRange(20), default=150, show_default=True)
def main(elections: int) -> None:
    """Print the cost of both logs, and the ratios."""
    with tempfile.TemporaryDirectory() as folder:
        logs = [Path(folder, f"e{number}.log") for number in (1, 2, 3)]
        record = [sys.executable, str(EXAMPLES / "record_etcd.py"), folder, str(elections)]
        subprocess.run(record, check=True)
        subprocess.run([sys.executable, EXAMPLES / "convert_etcd.py", folder, *logs], check=True)
        files = sorted(Path(folder).glob("*.jsonl"))
        short, whole = measure(first_tenth(files)), measure(files)
    for name, few, many in zip(("lines", "states", "seconds"), short, whole, strict=True):
        click.echo(f"{name:8} {few:10.4g} {many:10.4g} {many / few:6.1f} times")


if __name__ == "__main__":
    main()
