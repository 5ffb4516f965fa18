x-settings: &settings
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:9093,2@kafka2:9093,3@kafka3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_DEFAULT_REPLICATION_FACTOR: 2
  KAFKA_MIN_INSYNC_REPLICAS: 2
services:
  kafka1:
    image: apache/kafka:4.1.0
    environment: {<<: *settings, KAFKA_NODE_ID: 1}
  kafka2:
    image: apache/kafka:4.1.0
    environment: {<<: *settings, KAFKA_NODE_ID: 2}
  kafka3:
    image: apache/kafka:4.1.0
    environment: {<<: *settings, KAFKA_NODE_ID: 3}
