"""Tests for checked files that deploy nothing, and whose check another row covers."""

import os
import re

from splitbrain.configuration.grouping.entries import AuditEntry, Kind, values_of
from splitbrain.configuration.grouping.strays import STANDALONE
from splitbrain.configuration.system import CheckSpec

_NUMBER = re.compile(r"\d+")


def is_covered(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether files describe the cluster of their project again."""
    if not _is_plain(part) or part.is_single or not owner.specs or owner.is_single:
        return False
    deployed = owner.kind is Kind.DEPLOYMENT or (part.is_template and not owner.is_template)
    # A file that names no machine can only belong to a deployment, or to files made from it.
    anywhere = len(part.peers) < 2 and "." not in "".join(part.peers)
    return (
        (owner.contains(part) or part.contains(owner))
        and owner.kind <= part.kind
        and (deployed if anywhere else part.peers == owner.peers)
        and part.names <= owner.names
        and owner.environment == part.environment
        and all(any(_covers(s, copy, part, deployed) for s in owner.specs) for copy in part.specs)
    )


def is_spare(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether a single node's files lie among those of a cluster, or of a single node's image."""
    if not (part.is_single and part.is_passive and _is_plain(part) and owner.specs):
        return False
    if owner.is_single:
        beside = owner.project == part.project
        return beside and owner.is_image and part.kind is Kind.SETTINGS and owner.contains(part)
    path = "/".join((*part.project[len(owner.project) :], os.path.basename(part.place.file)))
    return owner.kind is Kind.DEPLOYMENT and owner.contains(part) and not STANDALONE.search(path)


def is_original(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether one or two unused files are the original of a cluster's files, or further copies."""
    if not (part.specs and owner.specs) or part.kind is not Kind.SETTINGS or part.is_sized:
        return False
    used = {node.document.file for node in owner.servers}

    def is_copied(file: str) -> bool:
        if owner.project == part.project and not owner.is_passive:
            alike = [other for other in used if os.path.basename(other) == os.path.basename(file)]
        else:
            alike = [other for other in used if _NUMBER.split(other) == _NUMBER.split(file)]
        return len(alike) > 2 and file not in used

    return (
        not (part.peers or part.is_single or owner.is_single)
        and all(spec.unspecified for spec in part.specs)
        and owner.environment == part.environment
        and all(is_copied(node.document.file) for node in part.cluster.nodes)
        and all(any(map(spec.may_repeat, owner.specs)) for spec in part.specs)
    )


def _is_plain(part: AuditEntry) -> bool:
    """Whether it is no deployment, and nothing but its parameters can keep it from holding."""
    errors = (d for spec in part.specs for d in spec.diagnostics if d.severity == "error")
    doubts = part.cluster.guesses or any(errors) or any(spec.health for spec in part.specs)
    return bool(part.specs) and part.kind is not Kind.DEPLOYMENT and not doubts


def _covers(spec: CheckSpec, copy: CheckSpec, part: AuditEntry, deployed: bool) -> bool:
    """Whether two checks agree, apart from what only a deployment tells: size, storage, release."""
    if not copy.may_repeat(spec) or spec.name != copy.name:
        return False
    values = values_of(spec)
    rules = part.system.model(copy.model)
    if not (deployed and rules):
        return (values, spec.unspecified) == (values_of(copy), copy.unspecified)
    return all(
        values.get(name) == parameter.value
        or parameter.origin.kind == "assumed"
        or (name in rules.facts and rules.facts[name] == parameter.value)
        for name, parameter in copy.parameters.items()
    )
