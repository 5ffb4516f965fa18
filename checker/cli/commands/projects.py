"""The files of a project that tests a library: a starter, its harness, a test and a CI workflow."""

import json
from hashlib import sha256
from importlib import resources
from pathlib import Path
from typing import NamedTuple

from splitbrain.errors import UsageError

#: The folder of a project that has the protocol's library.
HARNESS = "harness"
#: The file in that folder with the kind of the project, and the digest of every other file.
MANIFEST = "manifest.json"
#: In a clone, a starter's folder may also have the results of builds and hunts.
_SOURCE_SUFFIXES = (".go", ".java", ".mod", ".py", ".rs", ".toml", ".xml")
#: The files of the harness in `go` that complete the harness in `go_threads`.
SHARED_GO_FILES = ("debug.go", "plan_*.go")
_BUILD_RESULTS = {
    "python": (),
    "go": ("/driver", "/overlay/"),
    "rust": ("/target/",),
    "java": ("/target/",),
}


class Project(NamedTuple):
    """A kind of project."""

    #: Its folder in `splitbrain.starters`.
    starter: str
    toolchain: str
    #: The starter whose harness it uses, if it needs one.
    harness_of: str = ""
    adapter_class: str = "Election"


PROJECTS = {
    "python": Project("python", toolchain="python", adapter_class="Server"),
    "go": Project("go", toolchain="go", harness_of="go"),
    "go-threads": Project("go_threads", toolchain="go", harness_of="go_threads"),
    "rust": Project("rust", toolchain="rust", harness_of="rust"),
    "tokio": Project("tokio", toolchain="rust", harness_of="rust"),
    "java": Project("java", toolchain="java", harness_of="java"),
}


def project_files(kind: str, folder: Path) -> dict[Path, str]:
    """The text of each file of a new project, which is a folder in the current one."""
    project = PROJECTS[kind]
    files = {}
    for name, text in _sources(project.starter, "*", ".cargo/*").items():
        files[folder / name] = text.replace(f"../{project.harness_of}/{HARNESS}", HARNESS)
    if project.harness_of:
        files |= harness_files(kind, folder)
    ignored = ("__pycache__/", *_BUILD_RESULTS[project.toolchain])
    files[folder / ".gitignore"] = "\n".join(ignored) + "\n"
    test_name = f"test_{folder.name.replace('-', '_')}.py"
    files[folder / test_name] = _render("test.py", adapter_class=project.adapter_class)

    # GitHub reads workflows only at the root of a repository.
    workflow = Path(".github/workflows", f"{folder.name}.yml")
    prefix = f"{folder.name}/"
    if not Path(".git").exists():
        workflow = folder / workflow
        prefix = ""
    files[workflow] = _render(
        "workflow.yml", name=folder.name, folder=prefix, toolchain=project.toolchain
    )
    return files


def harness_files(kind: str, folder: Path) -> dict[Path, str]:
    """The text of each file of a project's harness. Raises UsageError if that kind has none."""
    if kind not in PROJECTS or not PROJECTS[kind].harness_of:
        raise UsageError(f"{folder}: an adapter of the kind {kind} has no harness to refresh")
    starter = PROJECTS[kind].harness_of
    texts = _sources(f"{starter}/{HARNESS}", "*", "*/*")
    if starter == "go_threads":
        texts |= _sources(f"go/{HARNESS}", *SHARED_GO_FILES)
    digests = {name: _digest(text) for name, text in texts.items()}
    texts[MANIFEST] = json.dumps({"adapter": kind, "files": digests}, indent=2) + "\n"
    return {folder / HARNESS / name: text for name, text in texts.items()}


def installed_harness(folder: Path) -> tuple[str, list[Path]]:
    """The kind of a project, and the files of its harness. Raises UsageError if one was edited."""
    harness = folder / HARNESS
    advice = f"move {harness} away, and repeat the command with --adapter"
    try:
        manifest = json.loads((harness / MANIFEST).read_bytes())
        kind = str(manifest["adapter"])
        digests = dict(manifest["files"])
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise UsageError(f"{harness / MANIFEST} is missing or invalid: {advice}") from error
    paths = [harness / MANIFEST]
    for path in sorted(harness.rglob("*")):
        digest = digests.get(path.relative_to(harness).as_posix())
        if digest is None:
            continue
        if _digest(path.read_text("utf-8", errors="replace")) != digest:
            raise UsageError(f"{path} was edited, and a refresh would lose that: {advice}")
        paths.append(path)
    return kind, paths


def _sources(name: str, *patterns: str) -> dict[str, str]:
    folder = Path(str(resources.files("splitbrain.starters")), name)
    texts = {}
    for pattern in patterns:
        for path in sorted(folder.glob(pattern)):
            if path.suffix in _SOURCE_SUFFIXES:
                texts[path.relative_to(folder).as_posix()] = path.read_text("utf-8")
    return texts


def _digest(text: str) -> str:
    return sha256(text.encode()).hexdigest()


def _render(template: str, **values: str) -> str:
    # `--help` imports this module, and must start quickly.
    from jinja2 import Environment, PackageLoader

    environment = Environment(
        loader=PackageLoader("splitbrain.cli"),
        # A workflow has double braces of its own.
        variable_start_string="<<",
        variable_end_string=">>",
        trim_blocks=True,
        keep_trailing_newline=True,
    )
    return environment.get_template(f"{template}.j2").render(values)
