"""Sentinels that docker run starts on one settings file."""

import pytest

from tests.support.systems import audited, write


@pytest.mark.parametrize(("folders", "shared"), [("123", False), ("111", True)])
def test_a_file_is_shared_only_if_its_source_is_the_same(tmp_path, folders, shared):
    files = {f"s{n}/sentinel.conf": "sentinel monitor m 192.0.2.1 6379 2\n" for n in folders}
    files["run.sh"] = "".join(
        f"docker run -d --name s{i} -v $PWD/s{n}/sentinel.conf:/s.conf redis:5"
        " redis-sentinel /s.conf\n"
        for i, n in enumerate(folders)
    )
    (row,) = audited(write(tmp_path, files))
    findings = [d.message for check in row.checks for d in check.spec.diagnostics]
    assert any("rewrite one file" in message for message in findings) == shared
