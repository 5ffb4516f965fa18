"""Decides which files can change the results of a test module.

A module depends on every file of the clone, with two exceptions:

- Other test modules, the manual's pages and the CI scripts. A module that names one of them depends on
  all files.
- The helpers and data of other suites, unless it names that suite, directly or through a helper.
  A suite is a folder directly below `tests/`.
"""

import hashlib
import json
import re
import subprocess
import sys
from functools import cache

import networkx
import pytest

#: Files that most tests do not read. No test module imports another (test_house.py).
RARELY_READ = re.compile(
    r"""
    tests/(?!compatibility/releases/)(.*/)?test_\w+\.py
    | tests/tiers/.*
    | [^/]+\.md
    | docs/.*\.(md|svg)
    | \.ci/.*
    """,
    re.VERBOSE,
)
MAY_READ_ANY_FILE = re.compile(r'\.md\b|"docs|\.ci\b|"tests"|tests/\{|tests\.tiers|support\.readme')
#: A suite in a path or an import.
SUITE = re.compile(r"tests[./](\w+)")
#: Every module uses it through `conftest.py`.
COMMON_SUITE = "support"


def files_of_clone(root):
    """The paths that Git tracks or would add."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    try:
        listing = subprocess.run(command, cwd=root, capture_output=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError) as error:
        raise pytest.UsageError(f"--journal needs Git and a clone: {error}") from error
    names = [name for name in listing.decode().split("\0") if (root / name).is_file()]
    if not names:
        raise pytest.UsageError(f"--journal needs a clone, but Git lists no file in {root}")
    return sorted(names)


def suite_of(name):
    """The suite that contains a file. Files outside all suites count as common."""
    match name.split("/"):
        case ["tests", suite, _, *_]:
            return suite
    return COMMON_SUITE


def digests_of_inputs(root, names):
    """For each test module, a digest of all that can change its results."""

    @cache
    def digest_of(name):
        return hashlib.sha256((root / name).read_bytes()).hexdigest()

    def combined(names, start):
        text = json.dumps([start, {name: digest_of(name) for name in names}])
        return hashlib.sha256(text.encode()).hexdigest()[:16]

    python = [sys.platform, *sys.version_info[:2]]
    everything = combined(names, python)
    files_by_suite = {}
    for name in names:
        if not RARELY_READ.fullmatch(name):
            files_by_suite.setdefault(suite_of(name), []).append(name)
    suite_digests = {suite: combined(files, python) for suite, files in files_by_suite.items()}

    uses = graph_of_uses(root, names)
    digests = {}
    for name in filter(is_test_module, names):
        if MAY_READ_ANY_FILE.search(text_of(root / name)):
            digests[name] = everything
        else:
            suites = sorted(networkx.descendants(uses, name) & suite_digests.keys())
            digests[name] = combined([name], [suite_digests[suite] for suite in suites])
    return digests


def graph_of_uses(root, names):
    """An edge leads from each test module and each suite to the suites that it uses."""
    graph = networkx.DiGraph()
    for name in names:
        if not name.startswith("tests/") or not name.endswith(".py"):
            continue
        if is_test_module(name):
            user = name
        elif RARELY_READ.fullmatch(name):
            continue
        else:
            user = suite_of(name)
        for suite in (COMMON_SUITE, suite_of(name), *SUITE.findall(text_of(root / name))):
            graph.add_edge(user, suite)
    return graph


def is_test_module(name):
    return bool(RARELY_READ.fullmatch(name)) and "/test_" in name


def text_of(file):
    return file.read_text(encoding="utf-8", errors="replace")
