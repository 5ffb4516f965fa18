"""The share of faulty variants that `check --deep` finds: `python -m benchmarks.deep_recall variants`.

A variant gets the settings of its catalogue row, but not its bounds, faults or property. It takes part
if the model claims that property in the row's scope. Its check ends at the first finding that the
control does not have. With `shipped`, every installed model is checked instead, and should pass.

`--out FILE` stores the result of each row. The summary names the rows that have changed since
`deep_recall.tsv`, which has the results of the published run.
"""

import argparse
import csv
import gc
from collections import Counter
from collections.abc import Iterator, Mapping
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from signal import SIGINT, raise_signal
from statistics import median
from time import process_time
from typing import Any, NamedTuple

from splitbrain import deep_check
from splitbrain.catalogue.catalogue import Bug, model_of_bug, plan_of_bug, read
from splitbrain.checks.planner import requested_plan
from splitbrain.deep.claim import FaultClaim
from splitbrain.deep.coordinator import Effort
from splitbrain.deep.excuses import excusing
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.progress import BASE_ACTIVITY, DeepListener
from splitbrain.deep.schedule import deep_table
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Resources, Trial, TrialOutcome, result_of, run_trial
from splitbrain.deep.wording import failure_text
from splitbrain.errors import SplitbrainError
from splitbrain.loading.registry import Model, find, installed
from splitbrain.search.hunt.progress import symptom_of
from splitbrain.search.request import SearchRequest
from splitbrain.search.shortening import transplanted

#: The rows on which the schedule or the walks were tuned. All others are set aside.
TUNING = (
    "bully/crashed-leader-never-replaced",
    "bully/vote-forgotten-in-crash",
    "consul/lease-counts-non-voters",
    "consul/non-voter-campaigns",
    "elasticsearch-zen2/demoted-voter-counted",
    "elasticsearch-zen2/stale-candidate-elected",
    "elasticsearch/old-answer-hides-master",
    "elasticsearch/stale-master-regains-authority",
    "elasticsearch/unnoticed-partition",
    "elasticsearch/unreachable-node-elected",
    "etcd-membership/campaign-with-unapplied-change",
    "etcd/leader-only-sends",
    "etcd/old-pre-vote-dropped",
    "etcd/own-vote-counted-before-fsync",
    "etcd/pre-vote-grant-discarded",
    "etcd/single-member-acknowledges-before-fsync",
    "eureka-preservation/removed-still-expected",
    "kafka/late-role",
    "kafka/quick-changes-of-leader",
    "kafka/quick-changes-of-three",
    "kafka/restarted-while-proposed",
    "mongodb-pv0/paused-primary-wins",
    "mongodb-pv0/priority-over-freshness",
    "mongodb-reconfig/halved-config-quorum",
    "mongodb/unjournaled-vote",
    "multi-paxos/replica-loses-disk",
    "paxos/acceptor-loses-disk",
    "paxos/any-reported-value-adopted",
    "paxos/stale-promises-counted",
    "paxos/two-proposers-share-ballot",
    "raft-membership/change-before-commit",
    "raft-membership/removed-server-loses-disk",
    "raft-membership/stands-before-applying",
    "raft-reads/late-replies-confirm-leader",
    "raft-reads/lease-kept-in-transfer",
    "raft-reads/new-leader-reads-too-early",
    "raft-snapshots/compacted-entry-seen-as-conflict",
    "raft/commit-index-falls",
    "raft/counting-commits-earlier-term",
    "raft/leader-counts-unwritten-entry",
    "raft/noted-vote-taken-for-given",
    "raft/old-leader-overwrites-log",
    "raft/vote-after-log-has-grown",
    "raft/vote-by-length-only",
    "raft/whole-log-acknowledged",
    "redis-cluster/collision-left",
    "redis-cluster/epoch-goes-back",
    "redis-cluster/epoch-not-saved",
    "redis-cluster/old-election-wins-again",
    "redis-cluster/vote-not-saved",
    "redis-sentinel/file-lost",
    "redis-sentinel/majority-of-who-replied",
    "redis-sentinel/vote-not-kept",
    "rocketmq-controller/offset-overflow",
    "two-phase-commit/abort-forgotten-early",
    "two-phase-commit/blocks-under-fairness",
    "two-phase-commit/commit-forgotten-early",
    "two-phase-commit/no-collecting-record",
    "two-phase-commit/vote-before-record",
    "zab/election-by-zxid-alone",
    "zab/old-database-hides-log",
    "zab/proposal-acknowledged-before-newleader",
    "zab/unlogged-history-acknowledged",
)
#: The least work of the control's search in the scope of a finding.
MIN_CONTROL_WORK = 60_000
PUBLISHED = Path(__file__).with_suffix(".tsv")

FOUND = "found"
SHARED = "only what the control has"
NO_FINDING = "no finding"


class Score(NamedTuple):
    """The result for one variant."""

    name: str
    outcome: str = NO_FINDING
    #: The CPU time until the finding or the end of the check, without that of judging findings.
    seconds: float = 0.0
    #: The stage of the check that has found it, and what it needs.
    stage: str = ""
    finding: str = ""


def space_of(model: Model, bug: Bug, *, control: bool) -> Space:
    """The faulty variant or its control, with the settings of a row that are no bounds."""
    model = model_of_bug(model, bug, control)
    given: Mapping[str, Any] = {
        key: bug.set[key] for key in bug.set if not model.parameter(key).bounds
    }
    if control:
        given = {**given, **bug.control}
    settings = {model.parameter(key).name: value for key, value in given.items()}
    plan = requested_plan(model, model.build(settings), SearchRequest(), {}, (), False)
    return Space.around(plan, settings, {}, (), all_properties=False)


def is_claimed(model: Model, bug: Bug) -> bool:
    """Whether a deep check of the variant has the property of its row, and claims it there."""
    try:
        space = space_of(model, bug, control=False)
    except SplitbrainError:
        # The settings need the bounds of the row.
        return False
    claim = FaultClaim(space)
    names = {prop.name for prop in claim.properties(space.plan(TrialScope()))}
    return bug.property in names and not claim.limit(plan_of_bug(model, bug), bug.property)


def claimed_rows() -> Iterator[str]:
    """The names of the variants that take part."""
    for model in installed():
        catalogue = read(model)
        for bug in catalogue.bugs:
            if bug.variant and is_claimed(model, bug):
                yield catalogue.full_name(bug)


def control_has(control: Space, finding: DeepFinding) -> bool:
    """Whether the control fails on the run of a finding, or with as much work in its scope."""
    parameters = {
        key: value for key, value in finding.scope.parameters if key not in control.values
    }
    scope = control.scope(parameters, dict(finding.scope.rules))
    names = finding.trial.properties if finding.is_error else (finding.name,)
    if not finding.is_error:
        plan = excusing(control, scope, names)
        system = plan.system()
        if transplanted(system, finding.result.run or (), symptom_of(system, plan.properties[0])):
            return True
    own = finding.trial
    # The trial of the base scope does not have the limit of the plain check.
    work = max(own.work, result_of(finding.report).work, MIN_CONTROL_WORK)
    trial = Trial(scope, names, work, own.search, own.seed, may_reduce=own.may_reduce)
    result, _ = run_trial(control, trial, Resources(), lambda: None)
    return result.outcome is TrialOutcome.VIOLATED


class _Measurement:
    """Listens to the deep check of one variant."""

    def __init__(self, name: str) -> None:
        model_name, _, row = name.partition("/")
        model = find(model_name)
        bug = next(bug for bug in read(model).bugs if bug.name == row)
        self.space = space_of(model, bug, control=False)
        self._control = space_of(model, bug, control=True)
        self._stage = BASE_ACTIVITY
        self._begun = process_time()
        self._judged: set[tuple[str, TrialScope]] = set()
        self.score = Score(name)

    def show(self, activity: str) -> None:
        if not activity.startswith("shrinking"):
            self._stage = activity.partition(":")[0]

    def announce(self, finding: DeepFinding) -> None:
        self.judge(finding)
        if self.score.outcome == FOUND:
            raise_signal(SIGINT)

    def seconds(self) -> float:
        return round(process_time() - self._begun, 1)

    def judge(self, finding: DeepFinding) -> None:
        if (finding.name, finding.scope) in self._judged:
            return
        self._judged.add((finding.name, finding.scope))
        seconds = self.seconds()
        paused = process_time()
        outcome = SHARED if control_has(self._control, finding) else FOUND
        text = failure_text(self.space, finding)
        self.score = Score(self.score.name, outcome, seconds, self._stage, text)
        self._begun += process_time() - paused


def measure(name: str) -> Score:
    """Run the deep check on a variant."""
    measurement = _Measurement(name)
    listener = DeepListener(measurement.show, measurement.announce)
    table = deep_table(measurement.space, Effort(Resources(), workers=1), listener)
    if table.is_interrupted and measurement.score.outcome != FOUND:
        raise KeyboardInterrupt(f"{name} has no result")
    # A second cause for one property is not announced.
    for finding in table.failures:
        if measurement.score.outcome != FOUND:
            measurement.judge(finding)
    score = measurement.score
    if score.outcome != FOUND:
        score = score._replace(seconds=measurement.seconds())
    print(*score, sep="\t", flush=True)
    return score


def passes(name: str) -> bool:
    """Run the deep check on an installed model."""
    report = deep_check(find(name).build({}), workers=1)
    print(f"{name}: {process_time():.0f} s: {report}", flush=True)
    return bool(report)


def print_summary(title: str, scores: list[Score]) -> None:
    outcomes = Counter(score.outcome for score in scores)
    counts = [f"{outcome}: {outcomes[outcome]}" for outcome in (FOUND, SHARED, NO_FINDING)]
    print(f"{title}, {len(scores)} rows: {'; '.join(counts)}")
    found = [score for score in scores if score.outcome == FOUND]
    times = [score.seconds for score in found if score.stage != BASE_ACTIVITY]
    if times:
        print(
            f"  {len(times)} beyond the base scope, in a median of {median(times):.1f} CPU seconds"
        )


def print_changes(scores: list[Score], path: Path) -> None:
    """Name each row whose outcome differs from that in a file of `--out`."""
    with path.open(newline="", encoding="utf-8") as file:
        earlier = {row["name"]: row["outcome"] for row in csv.DictReader(file, delimiter="\t")}
    for score in scores:
        before = earlier.get(score.name, "not measured")
        if before != score.outcome:
            label = "lost" if before == FOUND else "changed"
            print(f"{label}: {score.name}: {before} -> {score.outcome}")


def write_scores(scores: list[Score], path: Path) -> None:
    with path.open("w", newline="", encoding="utf-8") as file:
        writer = csv.writer(file, delimiter="\t", lineterminator="\n")
        writer.writerow(Score._fields)
        writer.writerows(scores)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("set", choices=["variants", "tuning", "shipped"])
    parser.add_argument("names", nargs="*", help="only these rows or models")
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("--out", type=Path, help="write the result of each row to this file")
    parser.add_argument("--since", type=Path, default=PUBLISHED, help="an earlier file of --out")
    args = parser.parse_intermixed_args()
    # Each check has a new process, whose collector runs as seldom as that of the command.
    with ProcessPoolExecutor(
        args.jobs, initializer=gc.set_threshold, initargs=(100_000, 20, 100), max_tasks_per_child=1
    ) as pool:
        if args.set == "shipped":
            names = args.names or [model.name for model in installed()]
            print(f"{sum(pool.map(passes, names))} of {len(names)} pass")
            return
        names = args.names or (TUNING if args.set == "tuning" else claimed_rows())
        scores = [*pool.map(measure, names)]
    if args.since.exists():
        print_changes(scores, args.since)
    if args.out:
        write_scores(scores, args.out)
    print_summary("all", scores)
    print_summary("tuning", [score for score in scores if score.name in TUNING])
    print_summary("set aside", [score for score in scores if score.name not in TUNING])


if __name__ == "__main__":
    main()
