"""Kafka: the replication of its topics and its KRaft controller quorum."""
