"""The releases of RocketMQ in which a modelled rule changed."""

import re
from functools import cache

from splitbrain.spec.releases import release_of

CURRENT = "5.3.3"
#: DLedger mode exists.
DLEDGER = "4.5.0"
#: dledger 0.2 records the term of a follower's last entry correctly.
DLEDGER_0_2 = "4.8.0"
#: The default of storePathCommitLog follows storePathRootDir.
COMMIT_LOG_BELOW_ROOT = "4.9.4"
#: inSyncReplicas and controller mode exist.
QUORUM_ACK = "5.0.0"
#: A master waits for the proposed SyncStateSet too, and brokers have persistent ids.
PROPOSED_SET = "5.1.1"
#: White space after a text value is removed.
TRIMMED = "5.2.0"


@cache
def before(version: str, release: str) -> bool:
    """Whether a version precedes a release. A partial one, such as 4.9, is its latest patch."""
    return release_of(version) < release_of(release)


def validate(version: str) -> None:
    """Raise ValueError unless the text is a version number."""
    if not re.fullmatch(r"[0-9]{1,4}(\.[0-9]{1,4}){0,2}", version):
        raise ValueError(f"version must be a RocketMQ release, such as {CURRENT}")
