"""Findings about the place where servers keep their logs."""

from collections.abc import Iterator
from posixpath import dirname

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError
from splitbrain.configuration.facts import Directory
from splitbrain.configuration.rules.assumptions import APART, FORGETS, NO_REJOIN
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting
from splitbrain.systems.kafka.facts import KafkaFacts, directories
from splitbrain.systems.kafka.fragments import OUTPUT
from splitbrain.systems.kafka.images import DATA_VOLUME, removes_lost_and_found
from splitbrain.systems.kafka.settings import (
    ID,
    LOG_DIR,
    LOG_DIRS,
    METADATA_DIR,
    SCHEMA,
    literal,
)

#: Where the common images and tutorials keep the logs.
_USUAL = (
    *(DATA_VOLUME, "/bitnami/kafka/data", "/kafka/kafka-logs", "/data", "/opt/kafka/data"),
    *("/tmp/kafka-logs", "/tmp/kraft-combined-logs", "/opt/kafka/kafka-logs"),
)


def data_directories(node: Node) -> Iterator[Directory]:
    """Yield the directories of a server's partitions, and that of its metadata log."""
    metadata = SCHEMA.find(node, METADATA_DIR)
    try:
        paths = directories(node)
        metadata_path = directories(node, metadata=True)[0]
    except InputError as error:
        yield Directory("", unknown=error)
        return
    setting = SCHEMA.find(node, LOG_DIRS) or SCHEMA.find(node, LOG_DIR)
    # Output may be an excerpt, as after `grep`.
    if not (setting or node.contained or node.document.format == OUTPUT):
        setting = Setting(f"the default of {LOG_DIRS}", paths[0], node.place)
    for path in paths:
        yield Directory(path, setting, exclusive=not _is_generated(node), usual=_USUAL)
    if metadata:
        yield Directory(metadata_path, metadata)


def claim_roots(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Report the pods that leave lost+found in place."""
    for node in cluster.servers:
        if node.process and node.workload.kind and not removes_lost_and_found(node.process):
            yield from _log_directory_has_lost_and_found(node)


@rule(APART)
def _log_directory_has_lost_and_found(node: Node) -> Iterator[Diagnostic]:
    """A server exits if its log directory is the root of a file system with lost+found."""
    directory = directories(node)[0]
    volume = node.storage(directory)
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


def generated_names(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Warn if a new container gets another log directory or another id."""
    if cluster.brokers:
        yield from _new_container_gets_another_directory(cluster.brokers[0])
        yield from _new_container_gets_another_id(cluster.brokers[0])


def _is_renamed(node: Node) -> bool:
    return _is_generated(node) and not node.workload.hostname


@rule(FORGETS)
def _new_container_gets_another_directory(node: Node) -> Iterator[Diagnostic]:
    """A broker starts empty although it has a volume."""
    if not _is_renamed(node):
        return
    volume = node.storage(directories(node)[0])
    if volume.kind == "persistent":
        message = "the log directory is named after the container, so a new one starts empty"
        fix = "Set KAFKA_LOG_DIRS."
        yield Diagnostic(
            "kafka/ephemeral-storage", "warning", volume.place, message, fix, denies=FORGETS
        )


@rule(NO_REJOIN)
def _new_container_gets_another_id(node: Node) -> Iterator[Diagnostic]:
    """The partitions of the old broker have no leader."""
    if literal(node, ID) != "-1" or not node.contained:
        return
    if _is_renamed(node) or node.storage(directories(node)[0]).kind != "persistent":
        message = (
            "broker.id is generated, so a new container gets another id, and the partitions"
            " of the old one have no leader"
        )
        fix = "Give each broker a fixed id, within reserved.broker.max.id."
        yield Diagnostic("kafka/generated-id", "warning", node.place, message, fix)
