import pytest

from splitbrain.errors import UsageError
from splitbrain.locks.stores.postgres.server import find_programs


@pytest.fixture(scope="session")
def installed():
    """The folder of PostgreSQL's programs."""
    try:
        return find_programs()
    except UsageError:
        pytest.skip("PostgreSQL is not installed")
