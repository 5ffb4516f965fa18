"""Records the result of each case, so that a run of many hours can resume."""

import json
from collections import defaultdict
from time import monotonic

import pytest

from tests.tiers.inputs import digests_of_inputs, files_of_clone

#: The name of the property that marks a case which CI does not always run.
RELEASE_ONLY = "release_only"
#: Saving compares thousands of files, which would take longer than most cases.
SAVE_INTERVAL_SECONDS = 10


def stamps_of(files):
    """When each file was last written, or None if one is gone."""
    try:
        return [file.stat().st_mtime_ns for file in files]
    except FileNotFoundError:
        return None


def read_entries(path):
    """The latest entry of each case."""
    if not path.exists():
        return {}
    entries = {}
    for line in path.read_text(encoding="utf-8").splitlines():
        try:
            entry = json.loads(line)
        except ValueError:
            # A killed run can leave half a line. Its case runs again.
            continue
        entries[entry["id"]] = entry
    return entries


class Journal:
    """The pytest plugin behind `--journal`. With xdist, it runs in the controller."""

    def __init__(self, path, root):
        self.path = path
        names = files_of_clone(root)
        self.files = [root / name for name in names]
        self.stamps = stamps_of(self.files)
        self.digests = digests_of_inputs(root, names)
        self.reports = defaultdict(list)
        self.pending = []
        self.saved_at = monotonic()
        # Skipped cases run again, because the missing program may have been installed since.
        self.passed = [
            nodeid
            for nodeid, entry in read_entries(path).items()
            if entry["outcome"] == "passed" and self._is_current(entry)
        ]
        path.parent.mkdir(parents=True, exist_ok=True)
        # Ends any half-written line.
        self._append("")

    def _inputs(self, nodeid):
        return self.digests.get(nodeid.partition("::")[0])

    def _is_current(self, entry):
        return entry["inputs"] is not None and entry["inputs"] == self._inputs(entry["id"])

    def _append(self, line):
        with self.path.open("a", encoding="utf-8") as file:
            file.write(f"{line}\n")

    def pytest_report_header(self):
        return f"journal: {len(self.passed):,} cases have passed with these files ({self.path})"

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node):
        # All workers must select the same cases, even one that starts after the journal has grown.
        node.workerinput["passed"] = self.passed

    def pytest_runtest_logreport(self, report):
        self.reports[report.nodeid].append(report)
        if report.when in ("setup", "call"):
            return
        reports = self.reports.pop(report.nodeid)
        if any(each.failed for each in reports):
            outcome = "failed"
        elif any(each.when == "call" and each.passed for each in reports):
            outcome = "passed"
        else:
            outcome = "skipped"
        entry = {
            "id": report.nodeid,
            "inputs": self._inputs(report.nodeid),
            "outcome": outcome,
            "seconds": round(sum(each.duration for each in reports), 3),
            RELEASE_ONLY: RELEASE_ONLY in dict(report.user_properties),
            "details": "".join(each.longreprtext for each in reports),
        }
        self.pending.append(json.dumps(entry))
        if monotonic() - self.saved_at >= SAVE_INTERVAL_SECONDS:
            self._save()

    def pytest_sessionfinish(self):
        self._save()

    def _save(self):
        # After an edit, the digests no longer describe the files that the cases have read.
        if stamps_of(self.files) != self.stamps:
            pytest.exit("a file has changed during the run: start it again", returncode=2)
        self._append("\n".join(self.pending))
        self.pending.clear()
        self.saved_at = monotonic()
