"""Decides which checks a Kafka cluster gets: those of its topics, of its controllers, or both."""

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.systems.kafka import wording
from splitbrain.systems.kafka.controllers import quorum_check
from splitbrain.systems.kafka.facts import read_facts
from splitbrain.systems.kafka.fragments import OUTPUT, TOPIC, TOPIC_CONFIG
from splitbrain.systems.kafka.topics import topic_checks


def checks(nodes: Cluster, given: Values) -> list[CheckSpec]:
    """Return the checks of the model that the user named, or of both."""
    cluster = read_facts(nodes)
    topics = cluster.fragments(TOPIC, TOPIC_CONFIG)
    described = any(nodes.model or topic.document.format == OUTPUT for topic in topics)
    specs = []
    if nodes.model != "kraft" and (cluster.brokers or described):
        specs += topic_checks(cluster, given)
    if nodes.model != "kafka" and cluster.has_quorum:
        quorum = quorum_check(cluster, given)
        if quorum.single and any(node in cluster.brokers for node in cluster.controllers):
            # The topics' searches assume a controller that outlives every broker.
            specs = [evolve(s, diagnostics=(*s.diagnostics, *quorum.diagnostics)) for s in specs]
        if not (quorum.single and specs and specs[0].single):
            specs.append(quorum)
    if nodes.model and not specs:
        raise wording.nothing_to_check(cluster)
    return specs
