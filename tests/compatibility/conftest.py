"""A writable copy of the files that a user of a release has."""

import shutil
import sys

import pytest

from tests.compatibility.frozen import RELEASES
from tests.locks.conftest import no_time_limits  # noqa: F401  Some programs are locks.
from tests.locks.postgres.conftest import installed  # noqa: F401

collect_ignore = ["releases"]


@pytest.fixture
def release():
    """The default for tests that are not parametrized by release."""
    return "9680424"


@pytest.fixture
def project(release, tmp_path, monkeypatch):
    """The working directory. Modules imported from it are forgotten afterwards."""
    folder = shutil.copytree(RELEASES / release / "project", tmp_path / "project")
    monkeypatch.chdir(folder)
    names = {path.stem for path in (*folder.iterdir(), *folder.glob("my_raft/*.py"))}

    def imported():
        return [name for name in sys.modules if name.partition(".")[0] in names]

    for name in imported():
        monkeypatch.delitem(sys.modules, name)
    yield folder
    for name in imported():
        del sys.modules[name]
