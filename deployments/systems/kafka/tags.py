"""The Kafka release that an image's tag stands for."""

import re

from splitbrain.configuration.images import tag_version
from splitbrain.spec.releases import EVER, Release, release_of

#: The Kafka release in the first release of each Confluent Platform series: 7.4 has 3.4.
_PLATFORM = {3: (0, 10), 4: (1, 0), 5: (2, 0), 6: (2, 6), 7: (3, 0), 8: (4, 0)}
#: The Kafka release in Debezium's images, from the series that changed a rule of the models.
_DEBEZIUM: dict[Release, str] = {
    (3, 3): "4.1", (3, 2): "4.0", (3,): "3.9", (2, 6): "3.7", (2, 4): "3.5", (2,): "3.3",
    (1, 8): "3.0", (1, 7): "2.8", (1, 5): "2.7", (0, 9): "2.2", (0, 6): "0.11", (0,): "0.10",
}  # fmt: skip


def kafka_version(tag: str) -> str:
    """Skip the Scala version in 2.13-2.8.1, and Strimzi's in 0.45.0-kafka-3.9.0."""
    return tag_version(re.sub(r"^2\.1[0-3]-|^.*kafka-(?=\d)", "", tag))


def private_version(tag: str) -> str:
    """A short tag, such as 1.0 or Scala's 2.13, is rarely the release in an unknown image."""
    version = kafka_version(tag)
    return (
        ""
        if re.fullmatch(r"[01](?:\.\d+)?|[01]\.0\.0|0\.[0-7]\..*|2\.1[0-3]", version)
        else version
    )


def debezium_version(tag: str) -> str:
    """Return the Kafka release in a tag of Debezium's image, or ""."""
    series = release_of(tag_version(tag))
    return "" if series == EVER else next(v for since, v in _DEBEZIUM.items() if series >= since)


def fabric_version(tag: str) -> str:
    """Fabric released the image until 1.0, and its base images did from 0.4.4."""
    release = release_of(tag_version(re.sub(r"^[a-z]\w*-", "", tag)))
    if release[:2] == (1, 0) or release < (0, 4, 5):
        return "0.9.0"
    return "0.10.2" if release == (0, 4, 5) else "1.0.0" if release < (0, 4, 16) else "1.0.2"


def platform_version(tag: str) -> str:
    """Return the Kafka release in a tag of Confluent Platform, or ""."""
    series, minor, *_ = (*release_of(tag_version(tag)), 0)
    if series not in _PLATFORM:
        return ""
    major, first = _PLATFORM[series]
    # Platform 3.0 to 3.2 have Kafka 0.10, and 3.3 has 0.11.
    return f"{major}.{first + (minor if major else minor // 3)}"
