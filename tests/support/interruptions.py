"""Resumes a check from every checkpoint that it has written, as after `kill -9` at that moment."""

import shutil
from contextlib import contextmanager
from unittest import mock

from splitbrain.checks.check import check
from splitbrain.search.checkpoints.model_code import ModelCode
from splitbrain.search.checkpoints.policy import CheckpointPolicy
from splitbrain.table.search.checkpoint_files import Chain, read_last


@contextmanager
def copying(directory):
    """Yields the list of the copies of a checkpoint's directory, one after each write."""
    copies = []

    def append(chain, *arguments, append=Chain.append):
        append(chain, *arguments)
        copy = directory.with_name(f"{directory.name}-{len(copies)}")
        copies.append(shutil.copytree(directory, copy))

    with mock.patch.object(Chain, "append", append), mock.patch("os.fsync"):
        yield copies


def stage_of(directory):
    return read_last(directory).meta["stage"]


def interrupted_checks(plan, folder, most=None):
    """The report of a stored check, and the stage and the report of each resumption."""
    directory = folder / "saved"
    directory.mkdir(parents=True)
    policy = CheckpointPolicy(directory, {}, ModelCode(type(plan.protocol)), every=0)
    with copying(directory) as copies:
        whole = check(plan.searched(checkpoints=policy))
    resumptions = []
    for copy in copies[:: len(copies) // most + 1 if most else 1]:
        resumptions.append((stage_of(copy), resumed_check(plan, copy)))
    return whole, resumptions


def resumed_check(plan, directory):
    code = ModelCode(type(plan.protocol))
    policy = CheckpointPolicy(directory, {}, code, every=1e9, resume=True)
    policy.stage.resume(stage_of(directory))
    with mock.patch("os.fsync"):
        return check(plan.searched(checkpoints=policy))


def verdicts(report):
    return {result.property.name: result.verdict for result in report.results}
