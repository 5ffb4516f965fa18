"""`python -m benchmarks.reduced`: the gains and costs of --reduce, liveness, and a first start."""

import json
import os
import shutil
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import click

import splitbrain
from benchmarks.floors import AUTOMATIC_OVERHEAD, REDUCED_BESIDE_SPIN
from benchmarks.measuring import ratio
from benchmarks.report import MB
from benchmarks.running import Ran, run
from benchmarks.sizes import MODELS, raft, two_phase
from benchmarks.tools import COMMAND, ROOT, SPIN_DEPTH
from splitbrain.loading.registry import installed

Lines = Iterator[tuple[str, ...]]


def _only(*properties: str) -> str:
    return " ".join(f"--property {name}" for name in properties)


OPTIONS = "--workers=1", "--no-cache", "--json"
#: The table of largest sizes: the CPU seconds for each check, and the most nodes that are tried.
SECONDS, NODES = 30, 5
#: The runs behind each ratio.
ROUNDS = 3
UNIT = "raft --nodes 5 --max-states 20000000"
PAXOS = _only("agreement", "integrity", "validity", "one_value_per_ballot", "ballots_never_fall")
#: Arguments, and the most units that the search should take.
FIVE = {
    "rocketmq-dledger --nodes 5": 2,
    f"two-phase-commit --nodes 5 {_only('consistent', 'commit_needs_all_votes', 'decisions_stay')}": 2,
    f"paxos --nodes 5 {PAXOS}": 2,
    f"paxos --nodes 7 {PAXOS}": 2,
    **{f"{name} --nodes 5": 2 for name in ("raft", "bully", "etcd", "mongodb", "redis-sentinel")},
}
FURTHER = dict.fromkeys(
    (
        *(f"{name} --nodes 5" for name in ("zab", "multi-paxos", "kraft", "consul", "kafka")),
        "raft --nodes 5 --crashes 1 --restarts 1",
    ),
    20,
)
SYSTEMS = (
    "bully --nodes 5",
    "paxos --nodes 5",
    "multi-paxos --nodes 5",
    "raft --nodes 5",
    "two-phase-commit --nodes 5",
    "zab --nodes 5",
    "etcd --nodes 5",
    "consul --nodes 5",
    "mongodb --nodes 5",
    "mongodb-pv0-election --nodes 3",
    "redis-sentinel --nodes 5",
    "redis-cluster --nodes 5",
    "kafka --nodes 5",
    "kraft --nodes 5",
    "rocketmq-dledger --nodes 5",
    "elasticsearch --nodes 5 --set minimum_master_nodes=3 --set established=1",
    "elasticsearch-zen2 --nodes 5 --partitions 0",
    "elasticsearch-zen2 --nodes 5 --set established=1",
    "eureka-cluster --nodes 3",
)


def _check(*arguments: str) -> Ran:
    ran = run([sys.executable, "-c", COMMAND, "check", *arguments, *OPTIONS], ROOT)
    if ran.code not in (0, 20):
        raise click.ClickException(f"{' '.join(arguments)}: exit {ran.code}: {ran.err}")
    return ran


def five(checks: dict[str, int] = FIVE) -> Lines:
    """Reduced searches in units of a plain one. Each is stopped at 4 GB, or at twice its target."""
    unit = _check(*UNIT.split())
    yield "check --reduce", "verdict", "states", "CPU s", "units", "target", "peak MB"
    yield "the unit", "", "", f"{unit.cpu:.1f}", "1", "", f"{unit.peak / MB:.0f}"
    for arguments, most in checks.items():
        limits = "--max-memory=4G", f"--time-limit={2 * most * unit.seconds:.0f}"
        ran = _check(*arguments.split(), "--reduce", *limits)
        verdict = json.loads(ran.out)["verdict"]
        figures = f"{ran.cpu:.1f}", f"{ran.cpu / unit.cpu:.2f}", str(most), f"{ran.peak / MB:.0f}"
        yield arguments.partition(" --property")[0], verdict, _states(ran), *figures


def sizes() -> Lines:
    """The most nodes with which each model's default check holds within `SECONDS`."""
    yield "model", "nodes", "stored states", "CPU s"
    for model in installed():
        largest: tuple[str, ...] = ("", "", "")
        for nodes in range(least := model.build({}).nodes, max(least, NODES) + 1):
            ran = _capped(model.name, nodes)
            if ran.code < 0:
                break
            # Some models leave further nodes idle.
            if ran.code == 0 and _states(ran) != largest[1]:
                largest = str(nodes), _states(ran), f"{ran.cpu:.1f}"
        yield f"`{model.name}`", *largest


def _capped(model: str, nodes: int) -> Ran:
    """Run a reduced check, which a signal ends after `SECONDS` of CPU time."""
    command = [sys.executable, "-c", COMMAND, "check", model, f"--nodes={nodes}", "--reduce"]
    return run(["sh", "-c", f'ulimit -t {SECONDS}; exec "$@"', "sh", *command, *OPTIONS], ROOT)


def _states(ran: Ran) -> str:
    return " + ".join(f"{search['distinct']:,}" for search in json.loads(ran.out)["searches"])


def spin() -> Lines:
    """SPIN has no symmetry reduction, and its partial-order reduction finds nothing in these models."""
    yield (
        "workload",
        "splitbrain, CPU s",
        "SPIN, CPU s",
        "SPIN / splitbrain",
        f"at least {REDUCED_BESIDE_SPIN:g}",
    )
    for size in raft(5, 2), raft(4, 3), raft(3, 5), two_phase(9):
        ours = []
        theirs = []
        with TemporaryDirectory() as place:
            verifier = SPIN_DEPTH.prepare(size, Path(place))
            for _ in range(ROUNDS):
                ours.append(_check(size.model, *size.options, "--reduce").cpu)
                ran = run(verifier, Path(place))
                if (found := SPIN_DEPTH.read(ran).distinct) != size.distinct:
                    raise click.ClickException(f"{size.name}: SPIN finds {found} states")
                theirs.append(ran.cpu)
        gain = ratio(theirs, ours)
        outcome = "met" if gain and gain.median >= REDUCED_BESIDE_SPIN else "NOT MET"
        yield size.title, f"{median(ours):.1f}", f"{median(theirs):.1f}", str(gain), outcome


def automatic() -> Lines:
    """Each system with five nodes as typed, or in a smaller scope if that does not finish."""
    yield "`splitbrain check ...`", "seconds", "CPU s", "peak MB"
    for arguments in SYSTEMS:
        ran = _text_check(*arguments.split())
        yield f"`{arguments}`", f"{ran.seconds:.0f}", f"{ran.cpu:.0f}", f"{ran.peak / MB:,.0f}"


def _text_check(*arguments: str) -> Ran:
    """Run a check that must hold, with the text report and the default number of workers."""
    ran = run([sys.executable, "-c", COMMAND, "check", *arguments, "--no-cache"], ROOT)
    if ran.code:
        raise click.ClickException(f"{' '.join(arguments)}: exit {ran.code}: {ran.err}")
    return ran


def defaults() -> Lines:
    """The CPU time of each shipped model's default check, with and without --auto-reduce."""
    target = f"at most {AUTOMATIC_OVERHEAD:g}"
    yield "model", "plain, CPU s", "automatic, CPU s", "automatic / plain", target
    for model in installed():
        command = [sys.executable, "-c", COMMAND, "check", model.name, *OPTIONS]
        rounds = []
        for _ in range(ROUNDS):
            rounds.append((run(command, ROOT), run([*command, "--auto-reduce"], ROOT)))
        codes = {ran.code for pair in rounds for ran in pair}
        # Times are comparable only if all runs have the same verdict.
        if codes not in ({0}, {12}, {13}, {21}):
            yield f"`{model.name}`", "", "", f"exit codes {sorted(codes)}", "not measured"
            continue
        plain, reduced = ([ran.cpu for ran in runs] for runs in zip(*rounds, strict=True))
        cost = ratio(reduced, plain)
        outcome = "met" if cost and cost.median <= AUTOMATIC_OVERHEAD else "NOT MET"
        yield f"`{model.name}`", f"{min(plain):.2f}", f"{min(reduced):.2f}", str(cost), outcome


def liveness() -> Lines:
    """Two-phase commit with 8 resource managers, in which over 99 % of the states lack the goal."""
    size = two_phase(8)
    plain = []
    fair = []
    for _ in range(ROUNDS):
        plain.append(_check(size.model, *size.options))
        fair.append(_check(f"{MODELS / 'fair_two_phase.py'}:FairTwoPhase", "--nodes=8"))
    yield "CPU time / plain", "further bytes per state"
    cost = ratio([ran.cpu for ran in fair], [ran.cpu for ran in plain])
    yield str(cost), f"{(fair[-1].peak - plain[-1].peak) / size.distinct:.0f}"


def first() -> Lines:
    """The README's check without compiled kernels, then with all of them: medians of `ROUNDS`."""
    yield "run", "seconds", "CPU s"
    rounds = [dict(_new_installation()) for _ in range(ROUNDS)]
    for name in rounds[0]:
        seconds, cpu = zip(*((each[name].seconds, each[name].cpu) for each in rounds), strict=True)
        yield name, f"{median(seconds):.1f}", f"{median(cpu):.1f}"


def _new_installation() -> Iterator[tuple[str, Ran]]:
    with TemporaryDirectory() as place:
        package = Path(splitbrain.__file__).parent
        compiled = shutil.ignore_patterns("*.kernel", "*.kernels", "*.seconds")
        shutil.copytree(package, Path(place, "splitbrain"), ignore=compiled)
        command = ["env", f"XDG_CACHE_HOME={os.devnull}", sys.executable, "-c", COMMAND]
        check = ["check", "elasticsearch", f"--config={ROOT}/examples/elasticsearch-unsafe.yml"]
        check += ["--out=split-brain.svg", "--out=split-brain.trace"]
        for name, words in ("first check", check), ("warmup", ["warmup"]), ("later check", check):
            ran = run([*command, *words], Path(place))
            if ran.code not in (0, 12):
                raise click.ClickException(f"{name}: exit {ran.code}: {ran.err}")
            yield name, ran


PARTS: dict[str, Callable[[], Lines]] = {
    "five": five, "further": lambda: five(FURTHER), "sizes": sizes, "automatic": automatic,
    "spin": spin, "defaults": defaults, "liveness": liveness, "first": first,
}  # fmt: skip


@click.command()
@click.argument("parts", nargs=-1, type=click.Choice(list(PARTS)))
def main(parts: tuple[str, ...]) -> None:
    """Print the tables of the given parts, or of all. `first` needs a regular install."""
    run([sys.executable, "-c", COMMAND, "warmup"], ROOT)
    for part in parts or PARTS:
        for line in PARTS[part]():
            click.echo(f"| {' | '.join(line)} |")
        click.echo()


if __name__ == "__main__":
    main()
