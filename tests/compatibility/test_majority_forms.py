"""Runs that 0.11.0 has stored for the form `NAME_with_majority` of a goal without `holds=` replay."""

from pathlib import Path

import pytest

from tests.support.quorums import ALL, RETRIES, write_pings

FOLDER = Path(__file__).parent / "majority_forms"


@pytest.mark.parametrize(
    ("file", "body", "name"),
    [
        ("crash.trace", ALL, "goal_with_majority"),
        ("retries.trace", RETRIES + ALL, "goal_with_majority_stays_reachable"),
    ],
    ids=["crash", "retries"],
)
def test_a_stored_run_confirms_its_form(tmp_path, command, file, body, name):
    result = command.json("replay", FOLDER / file, "--model", write_pings(tmp_path, body))
    assert (result["exit_code"], result["replays"], result["property"]) == (0, True, name)
