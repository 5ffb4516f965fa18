"""The exit code of an audit follows from the cells that remain after acceptance."""

from pathlib import Path

import pytest

from splitbrain.audit.baseline import Accepted, accept
from splitbrain.audit.declarations import with_accepted_findings, without_accepted_denials
from splitbrain.audit.judgement import Audit
from splitbrain.audit.junit import to_junit
from splitbrain.audit.sarif import to_sarif
from splitbrain.audit.settings_file import read_settings
from splitbrain.cli.commands.audit import _exit_code
from splitbrain.configuration.health import outages
from splitbrain.configuration.observations import Cause, Outage
from tests.failures import conftest as plugin
from tests.failures.scripted import PLACE, finding, judged, ledger
from tests.support.systems import SYSTEMS

ERROR, WARNING = "health/no-leader", "settings/short-timeout"
OUTAGE = outages([Outage(PLACE, Cause.NO_LEADER, "no leader")])
project = plugin.project
pytestmark = pytest.mark.usefixtures("project")


def in_settings(row, rules, **search):
    path = Path("splitbrain.toml")
    path.write_text("".join(f'[[accepted]]\nfinding = "{r}"\nreason = "x"\n' for r in rules))
    settings = read_settings(path, SYSTEMS)
    return with_accepted_findings(
        settings, judged(without_accepted_denials(settings, row), **search)
    )


def in_baseline(row, rules, **search):
    entry = Accepted("ledger.yml", "", "violated", "x", rules)
    (judgement,), _ = accept([judged(row, **search)], Path("baseline.toml"), [entry])
    return judgement


@pytest.mark.release
@pytest.mark.parametrize("accepted", [in_settings, in_baseline])
@pytest.mark.parametrize(("rules", "code"), [([WARNING], 12), ([ERROR], 20), ([ERROR, WARNING], 0)])
def test_an_accepted_error_does_not_accept_a_warning(accepted, rules, code):
    judgement = accepted(ledger(health=OUTAGE, diagnostics=(finding(WARNING),)), rules)
    assert _exit_code([judgement], "no-verdict") == code
    assert ("<failure" in to_junit(Audit([judgement]))) == bool(code)


@pytest.mark.parametrize("accepted", [in_settings, in_baseline])
def test_an_accepted_error_does_not_accept_a_search_without_a_result(accepted):
    judgement = accepted(ledger(health=OUTAGE), [ERROR], absent=("a write",))
    assert _exit_code([judgement], "no-verdict") == 20
    assert _exit_code([judgement], "violated") == 0
    results = to_sarif(Audit([judgement]), "1")["runs"][0]["results"]
    assert [r["ruleId"] for r in results] == ["cluster/undetermined"]


def test_accepting_an_error_does_not_accept_a_warning_on_the_same_cells():
    error = finding("network/wrong-port", "error")
    assert in_settings(ledger(diagnostics=(error,)), [error.rule]).accepted
    assert not in_settings(ledger(diagnostics=(error, finding(WARNING))), [error.rule]).accepted


def test_a_baseline_without_rules_accepts_the_whole_verdict():
    assert in_baseline(ledger(health=OUTAGE, diagnostics=(finding(WARNING),)), None).accepted
