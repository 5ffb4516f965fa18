"""A rule of Kafka's controller that was missing. `bugs.toml` gives the consequence."""

from attrs import frozen

from splitbrain.models.components.zookeeper import ZooKeeper
from splitbrain.models.kafka_controller.model import Broker, KafkaController


@frozen
class LooksAtStateAlone(KafkaController):
    """A controller's write checks only the partition state version, not the controller epoch."""

    def check_epoch(self, s: Broker, zk: ZooKeeper) -> None:
        pass
