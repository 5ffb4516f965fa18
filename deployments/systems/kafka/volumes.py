"""Findings about the place where servers keep their logs."""

import re
from collections.abc import Iterator
from contextlib import suppress
from posixpath import dirname

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError
from splitbrain.configuration.facts import Directory
from splitbrain.configuration.rules.assumptions import FORGETS
from splitbrain.models.systems.kafka.settings import (
    ID,
    LOG_DIR,
    LOG_DIRS,
    METADATA_DIR,
    SCHEMA,
    literal,
)
from splitbrain.models.systems.kafka.topology import Topology, directories

_CONFLUENT_DATA = "/var/lib/kafka/data"
#: Where the common images and tutorials keep the logs.
_USUAL = (
    *(_CONFLUENT_DATA, "/bitnami/kafka/data", "/kafka/kafka-logs", "/data", "/opt/kafka/data"),
    *("/tmp/kafka-logs", "/tmp/kraft-combined-logs", "/opt/kafka/kafka-logs"),
)


def data_directories(node: Node) -> Iterator[Directory]:
    """Yield the directories of a server's partitions, and that of its metadata log."""
    image = node.process and node.process.image
    confluent = bool(image and re.search("cp-(?:kafka|server)", image.text))
    with suppress(InputError):
        setting = SCHEMA.find(node, LOG_DIRS) or SCHEMA.find(node, LOG_DIR)
        for path in directories(node):
            declared = confluent and path == _CONFLUENT_DATA
            yield Directory(path, setting, declared, not _is_generated(node), _USUAL)
        if metadata := SCHEMA.find(node, METADATA_DIR):
            yield Directory(directories(node, metadata=True)[0], metadata)


def claim_roots(cluster: Topology) -> Iterator[Diagnostic]:
    """A start command may remove lost+found, so only the image's own is reported."""
    for node in (node for node in cluster.servers if node.process and not node.process.argv):
        with suppress(InputError):
            volume = node.storage(directory := directories(node)[0])
            if volume.source.kind == "template" and volume != node.storage(dirname(directory)):
                message = (
                    f"{directory} is the root of a claim: if its file system has lost+found, Kafka"
                    " does not start"
                )
                fix = f"Set {LOG_DIRS} to a directory below it."
                yield Diagnostic("kafka/may-not-start", "warning", volume.place, message, fix)


def _is_generated(node: Node) -> bool:
    """The wurstmeister image names the log directory after the host, by default the container id."""
    image = node.process and node.process.image
    directory = SCHEMA.find(node, LOG_DIRS)
    return bool(image and "wurstmeister" in image.text and directory and directory.form == "image")


def generated_names(cluster: Topology) -> Iterator[Diagnostic]:
    """Warn if a new container gets another log directory or another id."""
    for node in cluster.brokers[:1]:
        with suppress(InputError):
            volume = node.storage(directories(node)[0])
            kept = volume.kind == "persistent"
            if kept and _is_generated(node) and not node.workload.hostname:
                message = (
                    "the log directory is named after the container, so a new one starts empty"
                )
                fix = "Set KAFKA_LOG_DIRS."
                kept = False
                yield Diagnostic(
                    "kafka/ephemeral-storage", "warning", volume.place, message, fix, denies=FORGETS
                )
            if not kept and literal(node, ID) == "-1" and node.contained:
                message = (
                    "broker.id is generated, so a new container gets another id, and the partitions"
                    " of the old one have no leader"
                )
                fix = "Give each broker a fixed id, within reserved.broker.max.id."
                yield Diagnostic("kafka/generated-id", "warning", node.place, message, fix)
