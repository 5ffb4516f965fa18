"""Traces under the names that processes have in the world."""

import re

from splitbrain.checks.check import check
from splitbrain.cli.options.model_options import choose
from splitbrain.runs.recording import record
from splitbrain.traces.formats.itf import dump
from splitbrain.traces.naming import rename, rename_text


def test_a_trace_is_renamed_throughout_and_changed_in_nothing_else():
    report = check(choose("elasticsearch", (), 2, (), (), False).plan)
    trace = record(report, report.results[0])
    names = {"n1": "es-1", "n2": "10.0.0.2"}
    renamed = rename(trace, names)
    assert renamed.lanes == ("es-1", "10.0.0.2") and set(renamed.culprits) == {*renamed.lanes}
    assert "es-1 and 10.0.0.2 both lead" in renamed.reason
    text = dump(renamed)
    assert not re.search(r"\bn[12]\b", text)
    assert rename(renamed, {}) is renamed
    back = text.replace("es-1", "n1").replace("10.0.0.2", "n2")
    assert back == dump(trace)


def test_only_whole_names_are_replaced():
    assert rename_text("n1, n12 and in1 {n1}", {"n1": "a"}) == "a, n12 and in1 {a}"
