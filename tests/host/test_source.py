"""The source depends on the platform only through `splitbrain.host`."""

import ast
import re

import pytest

from tests.support.places import ROOT

#: Imports and calls that differ between platforms.
FACILITY = re.compile(
    r"(fcntl|msvcrt|psutil|pwd|resource|select|selectors|termios)\b.*|sys\.platform|mmap\.MA[DP].*"
    r"|signal\.([gs]etitimer|alarm|SIG(?!INT|TERM|_).*)"
    r"|os\.(name|uname|sysconf|sched_.*|cpu_count|gete?[ug]id|kill.*|fork|p(read|write)|fsync|umask)"
)


@pytest.fixture(scope="module")
def nodes():
    """Each node of the package's syntax trees, with its file."""
    return [
        (file.relative_to(ROOT).as_posix(), node)
        for folder in ("checker", "deployments", "models", "properties", "traces")
        for file in sorted((ROOT / folder).rglob("*.py"))
        for node in ast.walk(ast.parse(file.read_bytes()))
        if isinstance(node, ast.Call | ast.Import | ast.ImportFrom | ast.Attribute)
    ]


def names(node):
    match node:
        case ast.Import():
            return [alias.name for alias in node.names]
        case ast.ImportFrom():
            return [f"{node.module}.{alias.name}" for alias in node.names]
        case ast.Attribute(value=ast.Name("os" | "sys" | "signal" | "mmap" as module)):
            return [f"{module}.{node.attr}"]
    return []


def test_only_one_package_asks_the_system(nodes):
    # The kernel cache only names its files after the platform, and the sandbox only replaces calls.
    exempt = re.compile(
        r"checker/host/|.*/reproduce/|models/.*/driver|.*/native/fingerprint|.*/runtime/sandbox"
    )
    found = [
        f"{file}:{node.lineno}"
        for file, node in nodes
        if any(map(FACILITY.fullmatch, names(node))) and not exempt.match(file)
    ]
    assert found == []


def uses_the_locale(call: ast.Call) -> bool:
    """Whether a call opens a text file or a pipe in the encoding of the user's locale."""
    name = ast.unparse(call.func)
    keywords = {keyword.arg for keyword in call.keywords}
    if "encoding" in keywords or name in ("os.open", "webbrowser.open"):
        return False
    if name.rpartition(".")[2] in ("open", "fdopen"):
        return not any(re.fullmatch(r"mode|.[rwax+]+b\+?.", ast.unparse(arg)) for arg in call.args)
    return (
        (name.endswith(".read_text") and not call.args)
        or (name.endswith(".write_text") and len(call.args) == 1)
        or (name.endswith(("run", "Popen", "check_output")) and "text" in keywords)
    )


def test_text_is_read_and_written_with_an_explicit_encoding(nodes):
    """Ruff's PLW1514 misses every path whose type it cannot infer."""
    calls = ((file, node) for file, node in nodes if isinstance(node, ast.Call))
    assert [f"{file}:{call.lineno}" for file, call in calls if uses_the_locale(call)] == []
