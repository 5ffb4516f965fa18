"""Layouts of files and containers that public repositories have."""

import pytest

from splitbrain.models.systems.etcd import network
from tests.support.systems import audited, write
from tests.systems.etcd.deployments import IMAGE, command


@pytest.mark.parametrize(
    ("volume", "directory", "shared"),
    [
        ("/srv/d:/d", "/d", True),
        ("v:/d", "/d", True),
        ("/srv/d:/d", "/d/N", False),
        ("/srv/N:/d", "/d", False),
        ("/d", "/d", False),
    ],
)
def test_containers_with_one_data_directory(tmp_path, volume, directory, shared):
    line = f"docker run --net n --name eN -v {volume} {IMAGE} %s --data-dir {directory}\n"
    script = "".join(line.replace("N", n) % command(n) for n in "123")
    (prepared,) = audited(write(tmp_path, {"up.sh": script}))
    findings = network.findings(prepared.target.cluster)
    assert any("same data directory" in finding.message for finding in findings) == shared
