"""In the release tier, every deployment that a test of this folder reads is repeated with Valkey."""

import os

import pytest

from splitbrain.configuration.discovery.inventory import Inventory
from tests.systems.redis.valkey import differences, files_at
from tests.tiers.markers import Tier
from tests.tiers.plugin import last_tier


@pytest.fixture(autouse=True)
def _valkey_gets_the_same_report(request, tmp_path):
    if last_tier(request.config) < Tier.RELEASE:
        yield
        return
    deployments = []
    read = Inventory.read

    def record(inventory, names):
        # `test_valkey.py` has the checked-in files.
        if names and all(os.path.exists(name) and name.startswith(str(tmp_path)) for name in names):
            expected = inventory.expected.title if inventory.expected else ""
            deployment = (*files_at(names), expected)
            if deployment not in deployments:
                deployments.append(deployment)
        return read(inventory, names)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Inventory, "read", record)
        yield
    for files, names, expected in deployments:
        assert differences(files, names, expected=expected) == []
