"""An audit as plain data, for `--format json`."""

from typing import Any

from splitbrain.audit.judgement import Audit, Judgement
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.procedures import Procedure
from splitbrain.failures.fixes import VERIFIED, VerifiedFix
from splitbrain.failures.table import Finding


def to_plain(audit: Audit) -> dict[str, Any]:
    """Return the clusters, the files that could not be read, and those that were skipped."""
    return {
        "files": audit.files,
        "clusters": [_cluster(judgement) for judgement in audit.clusters],
        "unread": [
            {
                **_line(j.place),
                "why": j.answer,
                "rule": j.diagnostics[0].rule,
                **_resolution(j),
            }
            for j in audit.judgements
            if not j.system
        ],
        "skipped": [
            *({"file": skip.location.file, "why": skip.text} for skip in audit.skipped),
            *(
                {"file": place.file, "why": f"not searched: {reason}"}
                for reason, places in audit.omitted.items()
                for place in places
            ),
        ],
        "without_row": [{"file": r.location.file, "why": r.text} for r in audit.without_row],
        "limits": audit.limits,
        "unused": list(audit.unused),
        "settings": list(audit.settings),
    }


def _resolution(judgement: Judgement) -> dict[str, Any]:
    remedy = judgement.remedy
    return {
        "accepted": judgement.accepted or None,
        "required": judgement.required,
        "cause": remedy.cause if remedy else None,
        "known_messages": list(judgement.known_messages),
        "remedy": str(remedy) if remedy else None,
    }


def _cluster(judgement: Judgement) -> dict[str, Any]:
    return {
        "system": judgement.system,
        "cluster": judgement.cluster,
        "version": judgement.version or None,
        "nodes": judgement.nodes or None,
        "counted": judgement.counted,
        "wrapping": judgement.wrapping or None,
        **_line(judgement.place),
        "also": [_line(place) for f in judgement.findings[:1] for place in f.diagnostic.related],
        "files": list(judgement.files),
        "picture": judgement.picture or None,
        "accepted_errors": judgement.accepted_errors or None,
        "declared": judgement.declared,
        **_resolution(judgement),
        **table_data(judgement),
    }


def table_data(judgement: Judgement) -> dict[str, Any]:
    """Return the keys that `audit` and `check --config` share."""
    tables = judgement.tables
    return {
        "verdict": judgement.verdict,
        "headline": judgement.headline,
        "caution": judgement.caution or None,
        "answer": judgement.answer,
        "reason": judgement.reason,
        "warnings": judgement.warnings,
        "assumptions": [*judgement.notes, *(a for t in tables for a in (*t.assumptions, *t.notes))],
        "guesses": [{"id": id, "text": text} for id, text in judgement.guesses],
        "scenarios": [
            {
                "subject": table.check.spec.subject or None,
                "scenario": cell.scenario,
                "question": cell.question,
                "verdict": cell.verdict,
                "severity": cell.severity,
                "property": cell.property_name,
                "command": cell.job.command if cell.job else None,
                "reason": cell.reason,
            }
            for table in tables
            for cell in table.cells
        ],
        "findings": [_finding(finding) for finding in judgement.findings],
        "verified_fixes": [_verified_fix(table.fix) for table in tables if table.fix],
    }


def _finding(finding: Finding) -> dict[str, Any]:
    diagnostic = finding.diagnostic
    return {
        "rule": diagnostic.rule,
        "severity": diagnostic.severity,
        **_line(diagnostic.location),
        "message": diagnostic.message,
        "fix": diagnostic.fix,
        "procedures": [_procedure(procedure) for procedure in finding.procedures],
    }


def _verified_fix(fix: VerifiedFix) -> dict[str, Any]:
    return {
        "text": fix.text,
        "set": fix.changes,
        "verified": VERIFIED,
        "procedures": [_procedure(procedure) for procedure in fix.procedures],
    }


def _procedure(procedure: Procedure) -> dict[str, Any]:
    return {
        "effect": str(procedure.effect),
        "summary": procedure.summary,
        "warning": procedure.warning or None,
        "steps": list(procedure.steps),
    }


def _line(place: Place) -> dict[str, Any]:
    return {"file": place.file, "line": place.line}
