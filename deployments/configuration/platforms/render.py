"""Runs the user's `helm template` or `kustomize build`, without plug-ins or remote fetching."""

import os
import shlex
import shutil
import subprocess
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from tempfile import TemporaryDirectory

from splitbrain.configuration.declared import ChartRelease
from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.platforms.declarations import path_of
from splitbrain.configuration.platforms.kubernetes import kustomization
from splitbrain.configuration.sources import MOST_BYTES, Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

MAX_SECONDS = 60.0
MAX_OUTPUT = MOST_BYTES
#: The only variables that the tools inherit. Others could enable plug-ins or leak into the output.
_INHERITED = ("PATH", "HOME", "SYSTEMROOT", "USERPROFILE")
#: The advice for each failure, by a part of the tool's message.
_FIXES = {
    b"missing in charts/": "A dependency is missing. Run: {fetch}",
    b"unknown flag: --skip-": (
        "Install Helm 3.16 or later, which can skip a chart's schema and the URLs in it, or run:"
        " helm template CHART | splitbrain audit -"
    ),
}


def overlays(sources: Sequence[Source]) -> list[Path]:
    """Return the kustomization folders that no other kustomization uses."""
    return [path_of(source).parent for source in kustomization.roots(sources)]


def build(folder: Path, workspace: Workspace) -> Source:
    """Build a kustomization. Every line is located at its main file. Raises InputError."""
    main = kustomization.read_in(folder, Place(printable(str(folder)), 1), workspace)
    _require_local(main, workspace)
    command = ["kustomize", "build", ospath.abspath(folder)]
    return Source(main.file, _run(command, main.place()), line=1, name="rendered.yaml")


def template(release: ChartRelease, workspace: Workspace) -> Source:
    """Render a chart. Every line is located at its last values file. Raises InputError."""
    folder = release.folder
    place = Place(printable(str(folder / "Chart.yaml")), 1)
    values = [workspace.read(file) for file in release.values.files]
    # Helm gets copies, because it splits a path at commas and fetches one that looks like a URL.
    copies = {f"values-{number}.yaml": source.text for number, source in enumerate(values)}
    command = [
        *("helm", "template", release.name or "release-name", ospath.abspath(folder)),
        *([f"--namespace={release.namespace}"] if release.namespace else []),
        *(f"--values={name}" for name in copies),
        *release.values.options,
        *_helm_options(folder, place, workspace),
    ]
    text = _run(command, place, copies)
    return Source(values[-1].file if values else place.file, text, line=1, name="rendered.yaml")


def fetch_command(chart: Path) -> str:
    """Return the command that fetches a chart's dependencies."""
    return f"helm dependency update {shlex.quote(printable(ospath.join('.', chart)))}"


def _helm_options(folder: Path, place: Place, workspace: Workspace) -> list[str]:
    """Refuse links that leave the workspace, and skip schemas, whose `$ref` Helm would fetch."""
    waiting = [folder]
    seen = {folder.resolve()}
    has_schema = False
    while waiting:
        for path in waiting.pop().glob("*"):
            has_schema |= path.name == "values.schema.json" or path.suffix == ".tgz"
            if workspace.find(path, place) and path.is_dir() and path.resolve() not in seen:
                seen.add(path.resolve())
                waiting.append(path)
    return ["--skip-tests", *(["--skip-schema-validation"] if has_schema else [])]


def _require_local(main: Source, workspace: Workspace) -> None:
    """Raise InputError unless everything that kustomize would load is in the workspace."""
    waiting = [(main, path_of(main).parent)]
    seen = set(waiting)
    while waiting:
        source, folder = waiting.pop()
        # kustomize resolves `..` after following links.
        folder = folder if str(folder.resolve()) == ospath.abspath(folder) else folder.resolve()
        for document in load(source, unique_keys=True):
            for key, reference in kustomization.references(document):
                found = _follow(key, reference, folder, workspace)
                if found and found not in seen:
                    seen.add(found)
                    waiting.append(found)


def _follow(
    key: str, reference: Tree, folder: Path, workspace: Workspace
) -> tuple[Source, Path] | None:
    """Check a reference. Return the text that has further references, with their base folder."""
    is_plugin = key in kustomization.PLUGINS
    if kustomization.is_inline(reference) and (is_plugin or key.startswith(("patches", "paths"))):
        inline = reference.source("inline")
        if all(document.get("kind") for document in load(inline) if document):
            return (inline, folder) if is_plugin else None
    path = kustomization.locate(reference, folder, workspace)
    if path.is_file():
        workspace.used.add(printable(str(path)))
        return (workspace.read(path), folder) if is_plugin else None
    if is_plugin:
        raise InputError(
            reference.place,
            f"a folder of {key} is not rendered, because it could build remote references",
            "Run kustomize build yourself, and check its output.",
        )
    return kustomization.read_in(path, reference.place, workspace), path


def _run(command: list[str], place: Place, files: Mapping[str, str] | None = None) -> str:
    """files: written into the tool's working directory."""
    title = " ".join(command[:2])
    program = shutil.which(command[0])
    if program is None:
        raise InputError(
            place, f"{command[0]} is not on the PATH", "Install it to use `audit --render`."
        )
    if not os.path.isabs(program):
        # Windows searches the working directory first, and so may a relative entry of the PATH.
        problem = f"{program} is in the working directory, so it may belong to the audited files"
        raise InputError(place, problem, "Run `audit --render` from another directory.")
    with TemporaryDirectory() as scratch:
        environment = {name: os.environ[name] for name in _INHERITED if name in os.environ}
        environment |= {"HELM_NO_PLUGINS": "1", "HELM_PLUGINS": scratch, "KUBECONFIG": os.devnull}
        output = Path(scratch, "output")
        errors = Path(scratch, "errors")
        try:
            for name, text in (files or {}).items():
                Path(scratch, name).write_text(text, "utf-8")
            with output.open("wb") as stdout, errors.open("wb") as stderr:
                process = subprocess.Popen(
                    [ospath.abspath(program), *command[1:]],
                    stdin=subprocess.DEVNULL,
                    stdout=stdout,
                    stderr=stderr,
                    cwd=scratch,
                    env=environment,
                )
        except OSError as error:
            raise InputError(place, f"{title} cannot be started: {error.strerror}") from None
        if limit := _wait(process, (output, errors)):
            raise InputError(place, f"{title} exceeded the limit of {limit}")
        if process.returncode:
            # The tool's message may quote values, including secrets.
            known = (fix for sign, fix in _FIXES.items() if sign in errors.read_bytes())
            fix = next(known, "Run it yourself to see the error.")
            fix = fix.format(fetch=fetch_command(Path(place.file).parent))
            raise InputError(place, f"{title} failed with exit code {process.returncode}", fix)
        return output.read_text("utf-8", "replace")


def _wait(process: subprocess.Popen[bytes], outputs: Sequence[Path]) -> str:
    """Wait for a process. If it exceeds a limit, kill it and return that limit."""
    deadline = time.monotonic() + MAX_SECONDS
    try:
        while time.monotonic() < deadline:
            with suppress(subprocess.TimeoutExpired):
                process.wait(0.05)
            if sum(path.stat().st_size for path in outputs) > MAX_OUTPUT:
                return f"{MAX_OUTPUT:,} bytes of output"
            if process.returncode is not None:
                return ""
        return f"{MAX_SECONDS:g} seconds"
    finally:
        process.kill()
        process.wait()
