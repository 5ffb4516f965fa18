"""Files of other programs that are named after Elasticsearch."""

import pytest

from tests.support.systems import inventory, write


@pytest.mark.parametrize(("folder", "reported"), [("beat/modules.d", False), ("config", True)])
def test_a_script_edits_an_absent_file(tmp_path, folder, reported):
    files = {"up.sh": f"sed -i s/a/b/ {folder}/elasticsearch.yml"}
    assert bool(inventory(write(tmp_path, files)).found.problems) == reported
