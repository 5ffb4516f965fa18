"""`python -m benchmarks.interfaces`: the cost of each feature through each of its interfaces.

Each feature runs on a small input, and on one about ten times as large, with one worker. A *gap* is
an interface that is much slower than another, a cost that grows faster than the input, or a feature
that costs many times the search that it needs. Run `splitbrain warmup` first.
"""

import json
import re
import shlex
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from subprocess import DEVNULL, PIPE
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import click
import psutil

from benchmarks.measuring import ratio
from benchmarks.running import Ran, run
from benchmarks.tools import ROOT

_SPLITBRAIN = (sys.executable, "-m", "splitbrain")
_MODELS = ("benchmarks/models/backups.py", "examples/majority_vote.py", "examples/nightly_job.py")
_DEPLOYMENT = "tests/systems/etcd/contract/recommended-3"
#: It runs as a script, and as a test of pytest. Each import costs time, so a feature names its modules.
_PROGRAM = """import splitbrain, {module}
from pathlib import Path

def test_feature():
    Path("verdict").write_text(str({expression}))

if __name__ == "__main__":
    test_feature()
"""


def _command(arguments: str, folder: Path) -> Ran:
    ran = run([*_SPLITBRAIN, *shlex.split(arguments)], folder)
    if ran.code not in (0, 12, 20):
        raise click.ClickException(f"{arguments}: exit code {ran.code}\n{ran.out}{ran.err}")
    return ran


def _write_run(steps: int, folder: Path) -> None:
    _command(f"simulate backups.py --set entries={steps} --steps {steps} -o run.trace", folder)


def _write_log(lines: int, folder: Path) -> None:
    """The log of a run in which each entry reaches all three nodes before the next."""
    records = [
        {"node": node, "state": {field: entry + 1}}
        for entry in range(lines // 6)
        for field in ("length", "committed")
        for node in ("n1", "n2", "n3")
    ]
    (folder / "log.jsonl").write_text("\n".join(map(json.dumps, records)))


def _write_proof(copies: int, folder: Path) -> None:
    """A proof in which each lemma recurs, with other names for its variables."""
    proof = json.loads((ROOT / "examples/majority_vote.proof").read_text())
    proof["lemmas"] = [
        re.sub(r"\bx\b", "x" * (copy + 1), lemma)
        for copy in range(copies)
        for lemma in proof["lemmas"]
    ]
    (folder / "lemmas.proof").write_text(json.dumps(proof))


def _write_clusters(count: int, folder: Path) -> None:
    """Clusters that differ only in their addresses."""
    for number in range(count):
        cluster = shutil.copytree(ROOT / _DEPLOYMENT, folder / "clusters" / str(number))
        for file in cluster.iterdir():
            file.write_text(file.read_text().replace("192.0.2.", f"10.0.{number}."))


class Feature(NamedTuple):
    """The rows of one feature. In `command` and `expression`, `{n}` is one of `inputs`."""

    name: str
    inputs: tuple[int, int]
    command: str
    #: The verdict from Python, if the feature has that interface, and the module that it needs.
    expression: str = ""
    module: str = "backups"
    #: The size of the input, from the JSON report. By default, the size is `n`.
    size: Callable[[Any], int] | None = None
    prepare: Callable[[int, Path], None] | None = None
    json_option: str = "--json"
    verdict_key: str = "verdict"


def _check(name: str, goal: str, inputs: tuple[int, int], **world: Any) -> Feature:
    """A check of one property. A parameter or a fault with the value `{n}` sets the size."""
    entries = world.pop("entries")
    options = " ".join(f"--{key} {value}" for key, value in world.items())
    keywords = ", ".join(f"{key}={value!r}".replace("'{n}'", "{n}") for key, value in world.items())
    model = f"backups.Backups(entries={entries})"
    return Feature(
        name,
        inputs,
        f"check backups.py --set entries={entries} --property {goal} {options} --workers 1",
        f"splitbrain.check({model}, properties=[{goal!r}], {keywords}).verdict",
        size=lambda report: report["distinct"],
    )


_KINDS = (
    *("invariant", "step", "history", "reachable", "refines", "at_rest", "recoverable"),
    *("eventually", "infinitely_often", "eventually_always", "leads_to"),
)
_RESTART = {"network": "set", "crashes": 1, "restarts": 1}
_REPLAY = "replay run.trace --model backups.py"
_SIMULATION = "splitbrain.Simulation.from_trace('run.trace', backups.Backups)"
FEATURES = (
    *(_check(kind, kind, (0, 1), entries=3, duplicates="{n}") for kind in _KINDS),
    _check("invariant, set network", "invariant", (2, 3), entries="{n}", **_RESTART),
    _check("at_rest, set network", "at_rest", (2, 3), entries="{n}", **_RESTART),
    Feature(
        "deep",
        # In Python, a bound that has its default value would not stay fixed.
        (3, 4),
        "check backups.py --nodes 2 --set entries={n} --deep --workers 1",
        "splitbrain.deep_check(backups.Backups(nodes=2, entries={n}), workers=1).verdict",
        # The states of the base scope, which the report omits.
        size=lambda report: {3: 137, 4: 801}[report["base"]["knobs"]["entries"]],
    ),
    Feature(
        "hunt",
        # One walk of every 307 takes about half of the steps, so both sizes have their share of those.
        (307, 3070),
        "check backups.py --search hunt --walks {n} --workers 1",
        "splitbrain.check(backups.Backups(), search='hunt', walks={n}).verdict",
    ),
    Feature("sweep", (2, 20), "sweep backups.py --over crashes=1..{n} --workers 1"),
    Feature(
        "prove",
        (1, 10),
        "prove majority_vote.py --proof lemmas.proof",
        "splitbrain.proofs.prove(majority_vote.MajorityVote(), proof='lemmas.proof').verdict",
        "majority_vote, splitbrain.proofs",
        size=lambda report: len(report["lemmas"]),
        prepare=_write_proof,
    ),
    Feature(
        "validate",
        (300, 3000),
        "validate backups.py log.jsonl --set entries={n}",
        prepare=_write_log,
    ),
    Feature(
        "replay",
        (300, 3000),
        _REPLAY,
        f"{_SIMULATION}.length",
        prepare=_write_run,
        verdict_key="steps",
    ),
    *(
        Feature(
            f"diagram, {suffix}",
            (300, 3000),
            f"{_REPLAY} -o run.{suffix}",
            f"splitbrain.traces.render.render({_SIMULATION}.trace(), 'run.{suffix}') or {{n}}",
            "backups, splitbrain.traces.render",
            prepare=_write_run,
            verdict_key="steps",
        )
        for suffix in ("svg", "html")
    ),
    Feature("explorer", (200, 2000), "explore run.trace --model backups.py", prepare=_write_run),
    Feature(
        "lock",
        (2, 6),
        "check nightly_job.py --nodes {n} --workers 1"
        " --set races=0 --set late_starts=0 --set repeats=1",
        "nightly_job.Nightly(nodes={n}).check_faults(races=0, late_starts=0, repeats=1).verdict",
        "nightly_job",
        size=lambda report: sum(row["states"] for row in report["faults"]),
    ),
    Feature(
        "audit",
        (3, 30),
        "audit clusters --no-cache --jobs 1",
        prepare=_write_clusters,
        json_option="--format json",
    ),
)


def _explore(command: str, folder: Path) -> float:
    """The CPU seconds of a server that opens a run, and shows each of its last 20 steps."""
    arguments = [*_SPLITBRAIN, *shlex.split(command), "--no-browser"]
    with psutil.Popen(arguments, cwd=folder, stdout=PIPE, stderr=DEVNULL, text=True) as server:
        try:
            address = urlsplit(server.stdout.readline().strip())
            page = _get(address.netloc, f"/?{address.query}")
            path = max(re.findall(r"\d+(?:\.\d+)+", page), key=len).split(".")
            for length in range(len(path) - 19, len(path) + 1):
                _get(address.netloc, f"/view?{address.query}&run={'.'.join(path[:length])}")
            return float(sum(server.cpu_times()[:4]))
        finally:
            server.kill()


def _get(server: str, target: str) -> str:
    with closing(HTTPConnection(server)) as connection:
        connection.request("GET", target)
        response = connection.getresponse()
        if response.status != 200:
            raise click.ClickException(f"the explorer answers {response.status}")
        return response.read().decode()


def measure(feature: Feature, n: int, folder: Path) -> tuple[int, dict[str, float]]:
    """The size of one input, and the CPU seconds of each interface. Raises if two disagree."""
    for model in _MODELS:
        shutil.copy(ROOT / model, folder)
    if feature.prepare:
        feature.prepare(n, folder)
    command = feature.command.format(n=n)
    if command.startswith("explore"):
        return n, {"server": _explore(command, folder)}
    runs = {"text": _command(command, folder)}
    runs["JSON"] = _command(f"{command} {feature.json_option}", folder)
    report = json.loads(runs["JSON"].out)
    if runs["text"].code != runs["JSON"].code:
        raise click.ClickException(f"{command}: the exit codes of text and JSON differ")
    for interface, ran, verdict in _run_python(feature, n, folder):
        if verdict != str(report[feature.verdict_key]):
            raise click.ClickException(f"{command}: {interface} differs from JSON: {verdict}")
        runs[interface] = ran
    size = feature.size(report) if feature.size else n
    return size, {interface: ran.cpu for interface, ran in runs.items()}


def _run_python(feature: Feature, n: int, folder: Path) -> Iterator[tuple[str, Ran, str]]:
    """The name, the run and the verdict of each interface in Python."""
    if not feature.expression:
        return
    program = _PROGRAM.format(module=feature.module, expression=feature.expression.format(n=n))
    (folder / "test_feature.py").write_text(program)
    for interface, options in (("Python", ()), ("pytest", ("-m", "pytest"))):
        ran = run([sys.executable, *options, "test_feature.py"], folder)
        yield interface, ran, ran.out + ran.err if ran.code else (folder / "verdict").read_text()


@click.command()
@click.option("--only", default="", metavar="REGEX", help="Time only the features that match.")
def main(only: str) -> None:
    """Time each feature through each of its interfaces."""
    click.echo(
        "| feature | interface | small, CPU s | large, CPU s | large / small | ratio of sizes"
        " | to the fastest, small and large |\n| --- | --- |" + " ---: |" * 5
    )
    for feature in FEATURES:
        if not re.search(only, feature.name):
            continue
        measured = []
        for n in feature.inputs:
            with tempfile.TemporaryDirectory(prefix="splitbrain-benchmarks-") as folder:
                measured.append(measure(feature, n, Path(folder)))
        (small_size, small), (large_size, large) = measured
        for interface in small:
            growth = ratio([large[interface]], [small[interface]])
            gaps = ", ".join(
                f"{each[interface] / min(each.values()):.1f}" for each in (small, large)
            )
            click.echo(
                f"| {feature.name} | {interface} | {small[interface]:.1f} | {large[interface]:.1f}"
                f" | {growth} | {large_size / small_size:.1f} | {gaps} |"
            )


if __name__ == "__main__":
    main()
