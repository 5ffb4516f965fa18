"""A shipped model depends only on its code and parameters, so its results can be cached."""

from textwrap import dedent

import pytest

from benchmarks.models.raft_election import RaftElection
from splitbrain.search.sources import model_files
from tests.support.places import ROOT
from tests.support.purity import outside_of

MODEL = """
    import {module}
    from rules import quorum
    from splitbrain import Protocol

    def limit():
        return {asked}
"""


@pytest.mark.parametrize(
    ("module", "asked", "outside"),
    [
        ("math", "1", ""), ("time", "1", "model: time"), ("os.path", "1", "model: os.path"),
        ("math", "open('limit').read()", "model: open"), ("math", "hash('n1')", "model: hash"),
    ],
)  # fmt: skip
def test_models_that_ask_for_more_than_their_arguments(
    module: str, asked: str, outside: str
) -> None:
    text = dedent(MODEL.format(module=module, asked=asked)).encode()
    assert outside_of({"model": text, "rules": b"from . import more"}) == outside
    assert outside_of({"model": text}) != ""


@pytest.mark.release
def test_our_models_ask_for_nothing_else() -> None:
    """Their settings are read from files, before a search begins: these are among the parameters."""
    texts = {
        "splitbrain." + ".".join(file.relative_to(ROOT).with_suffix("").parts): file.read_bytes()
        for folder in ("models", "properties")
        for file in (ROOT / folder).rglob("*.py")
        if file.stem not in ("settings", "names", "answers", "voters", "driver", "instance")
    }
    # Readers of configuration files run before a model is built. Drivers, and the client program
    # that Eureka's driver starts, run after a check.
    texts = {name: text for name, text in texts.items() if ".systems." not in name}
    assert len(texts) > 50 and outside_of(texts) == ""


def test_a_package_counts_wherever_it_is_installed() -> None:
    files = model_files(RaftElection)
    assert files["benchmarks.models.raft_election"].endswith("raft_election.py")
    assert not {"attr", "typing", "splitbrain.table.explorer"} & files.keys()
