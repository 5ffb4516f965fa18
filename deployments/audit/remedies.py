"""The line of `splitbrain.toml`, or the command, that resolves a missing verdict."""

import os
import re
import shlex
from collections.abc import Iterator

from splitbrain.audit.judgement import NO_VERDICT, Judgement, Remedy, toml_string
from splitbrain.configuration.cluster import Node
from splitbrain.configuration.declared import SETTINGS_FILE
from splitbrain.configuration.diagnostics import CHART, INVALID, Cause, Place
from splitbrain.configuration.discovery.logs import BROKEN_CLUSTER
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.limits import RULE as LIMIT
from splitbrain.configuration.platforms.kubernetes.kustomization import NAMES
from splitbrain.configuration.rules.assumptions import denied_questions
from splitbrain.configuration.settings import ON_DOCKER, Platform
from splitbrain.failures.preparation import Prepared
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

#: The rule id of a declaration to which nothing belongs.
UNMATCHED = "input/declaration"
_ADD = f"Add to {SETTINGS_FILE}:"
_COPY = (
    "Copy the deployed settings or command output into a folder, and run: splitbrain audit FOLDER"
)
_ADD_SETTINGS = "Add the settings files, or the remaining output that the system's page lists."
#: The names of build scripts and source files, which seldom deploy anything.
_CODE = re.compile(
    r"(?i)^(?:(?:gnu)?makefile|jenkinsfile|rakefile|justfile|taskfile|pom\.xml|gradlew|mvnw)"
    r"|(?<![a-z])(?:build|compile|package|release)[\w-]*\.(?:sh|bash|bat|cmd|ps1|xml)$"
    r"|\.(?:mk|gradle|kts|bazel|bzl|cmake|sbt|py|go|rb|[cm]?js|ts|java|kt|scala|clj|php|pl|rs|cs)$"
)


def remedy(judgement: Judgement, row: Prepared | None, root: Path) -> Remedy | None:
    """root: the folder of the settings file, which need not exist yet."""
    if judgement.verdict == "undetermined" and judgement.guesses:
        ids = dict.fromkeys(id for id, _ in judgement.guesses)
        entries = ", ".join(f'{{ guess = "{id}", reason = "..." }}' for id in ids)
        return Remedy("guess", f"If that is so, add to {SETTINGS_FILE}: accepted = [{entries}]")
    if judgement.verdict == "undetermined":
        return _accepting_warnings(judgement)
    if judgement.verdict != NO_VERDICT:
        return None
    problem, nodes = judgement.diagnostics[0], row.target.cluster.nodes if row else ()
    file = Path(row.target.cluster.place.file if row else problem.location.file)
    relative = Path(ospath.relpath(file, root)).as_posix()
    own: tuple[str, ...] = (relative,) * (file.exists() and not relative.startswith("../"))
    folder = tuple(f"{os.path.dirname(name)}/" for name in own if "/" in name)
    # A kustomization reads its resources even if they are excluded.
    scopes = dict.fromkeys(node.workload.scope.partition(" (")[0] for node in nodes if own)
    builders = (Path(s) for s in scopes if Path(s).name in NAMES and Path(s).is_file())
    own = (*own, *(Path(ospath.relpath(path, root)).as_posix() for path in builders))
    if problem.rule == UNMATCHED:
        return Remedy("declaration", f"Correct or remove {problem.location}.")
    if problem.cause is Cause.LOG:
        return Remedy("log", problem.fix)
    if problem.cause is Cause.OTHER_CHECK:
        return Remedy("format", problem.fix)
    if row and problem.location.file in {reply.place.file for reply in row.target.cluster.replies}:
        return Remedy("other", problem.fix or _ADD_SETTINGS)
    if own and not row and problem.rule != LIMIT and _CODE.search(file.name):
        return Remedy("code", "", own)
    if problem.cause is Cause.OUTPUT:
        return Remedy("other", problem.fix or f"{BROKEN_CLUSTER} lists the output that is read.")
    if file.name == "Chart.yaml" and not row:
        text = problem.fix or f"Run: helm template {_quoted(file.parent)} | splitbrain audit -"
        return Remedy("chart", text, folder)
    if problem.rule == CHART:
        values = "FILE" if problem.cause is Cause.UNREAD_RELEASE else relative
        line = f'charts = [{{ path = "CHART", values = [{toml_string(values)}] }}]'
        return Remedy("values", f"{_ADD} {line}, and use --render.", own)
    if (overlay := Path(problem.location.file)).name in NAMES:
        text = f"Run: kustomize build {_quoted(overlay.parent)} | splitbrain audit -"
        return Remedy("kustomization", text, folder if overlay == file else own)
    if problem.cause is Cause.FRAGMENT:
        line = f'compose = [{{ files = ["BASE", {toml_string(relative)}] }}]'
        return Remedy("fragment", f"{_ADD} {line}", own)
    places = {diagnostic.location for diagnostic in judgement.diagnostics}
    if names := dict.fromkeys(name for node in nodes for name in _unset(node, places)):
        values = ", ".join(f'{name} = "..."' for name in names)
        return Remedy("variable", f"{_ADD} variables = {{ {values} }}", own)
    if image := next(
        (n.workload.image for n in nodes if n.unknown and "/" in n.workload.image), ""
    ):
        line = f'images.{toml_string(split_reference(image)[0])} = "PUBLIC-IMAGE:VERSION"'
        return Remedy("image", f"If the image behaves like a public one, add: {line}", own)
    if problem.rule == LIMIT:
        return Remedy("limit", "Run: splitbrain audit --time-limit SECONDS", own)
    if problem.severity == "error" and problem.rule in (INVALID, "input/misspelt-setting"):
        return Remedy("invalid", f"Correct {problem.location}.", own)
    return Remedy("format" if problem.cause is Cause.UNREAD_DEPLOYMENT else "other", _COPY, own)


def _accepting_warnings(judgement: Judgement) -> Remedy | None:
    """Something outside the files, such as a flag or a proxy, may make a warning void."""
    findings = (finding.diagnostic for finding in judgement.findings)
    rules = dict.fromkeys(
        d.rule for d in findings if d.severity == "warning" and denied_questions(d)
    )
    if not rules:
        return None
    entries = ", ".join(f'{{ finding = "{rule}", reason = "..." }}' for rule in rules)
    text = f"Follow the warning, or if it does not apply, add to {SETTINGS_FILE}:"
    return Remedy("finding", f"{text} accepted = [{entries}]")


def _unset(node: Node, places: set[Place]) -> Iterator[str]:
    """Yield the variables of the user's environment that a node lacks at these places."""
    if node.workload.platform in (*ON_DOCKER, Platform.FILE):
        words = (*node.process.argv, node.process.image) if node.process else ()
        settings = (*node.document.settings.values(), node.workload.replicas, *words)
        names = (name for s in settings if s and s.place in places for name in s.missing)
        yield from (name for name in names if re.fullmatch(r"[A-Z_][A-Z0-9_]*", name))


def _quoted(path: Path) -> str:
    return shlex.quote(ospath.join(".", path) if str(path).startswith("-") else str(path))
