"""The stored traces of locks replay."""

import pytest

from splitbrain.traces.formats.schedule import load
from tests.compatibility.frozen import archived

#: Each run as a schedule (.trace), and some also as an ITF trace (.json).
FILES = {release: archived(release, "lock-runs.tar.xz") for release in ("894fc0d9", "b48d6fca")}
QUICK_FILES = (
    "plain-outage.json",
    "redis-pause.trace",
    "sqlite-clock-skew.trace",
    "redis-Jitter-slow-call-exclusive.trace",
    "redis-LoserServes-no-fault-taken_over.json",
)


def runs(release):
    for name in FILES[release]:
        yield pytest.param(
            release, name, marks=[] if name in QUICK_FILES else [pytest.mark.release]
        )


@pytest.mark.parametrize(
    ("release", "name"),
    [*runs("894fc0d9"), *runs("b48d6fca")],
)
def test_a_stored_run_shows_the_same_violation(release, name, project, command, request):
    if name.startswith("kubernetes"):
        pytest.importorskip("kubernetes")
    if name.startswith("postgres"):
        request.getfixturevalue("installed")
    file = project / name
    file.write_text(FILES[release][name], encoding="utf-8")
    stored = load(FILES[release][f"{file.stem}.trace"])
    result = command.json("replay", file, "--model", stored.model)
    assert result["replays"], result["reason"]
    assert result["property"] == stored.property
