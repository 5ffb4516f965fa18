"""Every counterexample that a release shipped still replays."""

import pytest

from tests.compatibility.frozen import archived

TRACES = {
    f"{release}/{name}": text
    for release in ("34e2fff", "9680424", "7604aed")
    for name, text in archived(release, "traces.tar.xz").items()
}
#: Traces that relied on a rule that was wrong, with the step at which replay must now stop.
CORRECTED = {}


@pytest.mark.sampled(12)
@pytest.mark.parametrize("name", TRACES)
def test_stored_trace(name, command, tmp_path):
    file = tmp_path / "stored"
    file.write_text(TRACES[name], encoding="utf-8")
    result = command.json("replay", file)
    assert result["departs"] == CORRECTED.get(name), result["reason"]
