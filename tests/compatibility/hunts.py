"""What a release promises about a hunt with accepted findings. Its walks may change."""

from pathlib import Path

from splitbrain.traces.formats.schedule import read


def assert_stay_accepted(folder, output):
    """Every accepted run still fails as its file says, and so accepts its finding."""
    accepted = list(Path(folder).glob("accepted/*.trace"))
    assert "accepts nothing" not in output
    assert f"accepted findings that still occur: {len(accepted)}" in output


def assert_new_findings_replay(command, folder, model):
    """A new finding is a corrected result only if it is true, and is not an accepted run."""
    files = list(Path(folder).glob("*.trace"))
    assert files
    accepted = [read(file).steps for file in Path(folder).glob("accepted/*.trace")]
    for file in files:
        assert read(file).steps not in accepted
        result = command.json("replay", file, "--model", model)
        assert result["replays"], result["reason"]
