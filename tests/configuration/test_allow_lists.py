"""A `.gitignore` that excludes everything, and then names what is kept."""

from splitbrain.configuration.discovery.walking import FolderWalk
from tests.support.systems import SYSTEMS, write


def test_folders_that_are_let_in_again_are_entered(tmp_path):
    write(tmp_path, {".gitignore": "*\n!*.yml\n!*/\nold/\n", "a/b/c.yml": "", "a/d.json": ""})
    write(tmp_path, {"old/e.yml": ""})
    assert [*FolderWalk(SYSTEMS).files(tmp_path)] == [tmp_path / "a/b/c.yml"]
