"""The line of `splitbrain.toml`, or the command, that resolves a missing verdict."""

import os
import re
import shlex
from collections.abc import Iterator

from splitbrain.audit.judgement import INTERNAL_ERROR, NO_VERDICT, Judgement, Remedy, toml_string
from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.declared import SETTINGS_FILE
from splitbrain.configuration.diagnostics import CHART, INVALID, Cause, Place, Refusal
from splitbrain.configuration.discovery.logs import BROKEN_CLUSTER
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.isolation import REPORT_IT
from splitbrain.configuration.limits import RULE as LIMIT
from splitbrain.configuration.platforms.kubernetes.kustomization import NAMES
from splitbrain.configuration.rules.assumptions import denied_questions, with_denial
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
_ADD_CHART = _ADD + ' charts = [{{ path = "CHART", values = [{}] }}], and use --render.'
_ADD_COMPOSE = _ADD + ' compose = [{{ files = ["BASE", {}] }}]'
_ADD_IMAGE = 'If the image behaves like a public one, add: images.{} = "PUBLIC-IMAGE:VERSION"'
_CORRECT = "Correct {}, unless your release accepts it."
_SEE_OUTPUT = f"{BROKEN_CLUSTER} lists the output that is read."
#: The names of build scripts and source files, which seldom deploy anything.
_CODE = re.compile(
    r"(?i)^(?:(?:gnu)?makefile|jenkinsfile|rakefile|justfile|taskfile|pom\.xml|gradlew|mvnw)"
    r"|(?<![a-z])(?:build|compile|package|release)[\w-]*\.(?:sh|bash|bat|cmd|ps1|xml)$"
    r"|\.(?:mk|gradle|kts|bazel|bzl|cmake|sbt|py|go|rb|[cm]?js|ts|java|kt|scala|clj|php|pl|rs|cs)$"
)


def remedy(judgement: Judgement, row: Prepared | None, root: Path) -> Remedy | None:
    """root: the folder of the settings file, which need not exist yet."""
    if judgement.remaining_verdict == "undetermined" and judgement.guesses:
        ids = dict.fromkeys(id for id, _ in judgement.guesses)
        entries = ", ".join(f'{{ guess = "{id}", reason = "..." }}' for id in ids)
        return Remedy("guess", f"If that is so, add to {SETTINGS_FILE}: accepted = [{entries}]")
    if judgement.remaining_verdict == "undetermined":
        return _accepting_warnings(judgement)
    if judgement.verdict != NO_VERDICT:
        return None
    if judgement.failure == INTERNAL_ERROR:
        return Remedy("failure", REPORT_IT)
    return _by_cause(judgement, row.target.cluster if row else Cluster(()), root)


def _by_cause(judgement: Judgement, cluster: Cluster, root: Path) -> Remedy:
    """Return the remedy for the first cause that applies. An unread file has an empty cluster."""
    problem = judgement.diagnostics[0]
    source = Path(problem.location.file)
    file = Path(cluster.place.file) if cluster.nodes else source
    own = _paths_to_exclude(file, cluster, root)
    folder = tuple(f"{os.path.dirname(path)}/" for path in own[:1] if "/" in path)
    name = toml_string(_relative(file, root))
    values = '"FILE"' if problem.cause is Cause.UNREAD_RELEASE else name
    pipe = f"{_quoted(source.parent)} | splitbrain audit -"
    overlay = folder if source == file else own
    variables = _variable_entries(judgement, cluster)
    image = _unknown_image(cluster)
    is_reply = any(reply.place.file == problem.location.file for reply in cluster.replies)
    is_code = own and not cluster.nodes and problem.rule != LIMIT and _CODE.search(file.name)
    is_chart = file.name == "Chart.yaml" and not cluster.nodes
    is_invalid = problem.severity == "error" and problem.rule in (INVALID, "input/misspelt-setting")
    causes = (
        # Cause, condition, advice, and the paths to exclude instead.
        ("declaration", problem.rule == UNMATCHED, f"Correct or remove {problem.location}.", ()),
        ("log", problem.cause is Cause.LOG, problem.fix, ()),
        ("format", problem.cause is Cause.OTHER_CHECK, problem.fix, ()),
        ("other", is_reply, problem.fix or _ADD_SETTINGS, ()),
        ("code", is_code, "", own),
        ("other", problem.cause is Cause.OUTPUT, problem.fix or _SEE_OUTPUT, ()),
        ("chart", is_chart, problem.fix or f"Run: helm template {pipe}", folder),
        ("values", problem.rule == CHART, _ADD_CHART.format(values), own),
        ("kustomization", source.name in NAMES, f"Run: kustomize build {pipe}", overlay),
        ("fragment", problem.cause is Cause.FRAGMENT, _ADD_COMPOSE.format(name), own),
        ("variable", variables, f"{_ADD} variables = {{ {variables} }}", own),
        ("image", image, _ADD_IMAGE.format(image), own),
        ("limit", problem.rule == LIMIT, "Run: splitbrain audit --time-limit SECONDS", own),
        ("invalid", is_invalid, f"Correct {problem.location}.", own),
        ("release", isinstance(problem, Refusal), _CORRECT.format(problem.location), own),
        ("format", problem.cause is Cause.UNREAD_DEPLOYMENT, _COPY, own),
        ("other", True, _COPY, own),
    )
    return next(Remedy(cause, text, paths) for cause, applies, text, paths in causes if applies)


def _paths_to_exclude(file: Path, cluster: Cluster, root: Path) -> tuple[str, ...]:
    if not file.exists() or _relative(file, root).startswith("../"):
        return ()
    # A kustomization reads its resources even if they are excluded.
    scopes = dict.fromkeys(node.workload.scope.partition(" (")[0] for node in cluster.nodes)
    builders = (path for path in map(Path, scopes) if path.name in NAMES and path.is_file())
    return tuple(_relative(path, root) for path in (file, *builders))


def _relative(path: Path, root: Path) -> str:
    return Path(ospath.relpath(path, root)).as_posix()


def _variable_entries(judgement: Judgement, cluster: Cluster) -> str:
    places = {diagnostic.location for diagnostic in judgement.diagnostics}
    names = dict.fromkeys(name for node in cluster.nodes for name in _unset(node, places))
    return ", ".join(f'{name} = "..."' for name in names)


def _unknown_image(cluster: Cluster) -> str:
    images = [n.workload.image for n in cluster.nodes if n.unknown and "/" in n.workload.image]
    return toml_string(split_reference(images[0])[0]) if images else ""


def _accepting_warnings(judgement: Judgement) -> Remedy | None:
    """Something outside the files, such as a flag or a proxy, may make a warning void."""
    denials = judgement.tables[0].check.target.system.denials if judgement.tables else {}
    findings = (with_denial(finding.diagnostic, denials) for finding in judgement.findings)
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
