"""The sentences of a RocketMQ check: its open values, its assumptions, and why it has no verdict."""

from attrs import evolve

from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.models.rocketmq.releases import CURRENT, TRIMMED
from splitbrain.systems.rocketmq.facts import ServerGroup
from splitbrain.systems.rocketmq.settings import (
    CONTROLLER_MODE,
    DLEDGER_MODE,
    ID,
    NAME,
    UNCLEAN,
    RocketmqServer,
)

PRODUCER = "producers send synchronously and treat only SEND_OK as success"
CONTROLLERS_WORK = "the controllers keep their quorum and notice when a master's process exits"
JRAFT = "jRaft controllers are at least as safe as DLedger, whose rules are checked"
SINGLE_BROKER = "a single broker: the files give it no slave, so its messages have one copy"
ANY_SIZE = Choice(
    "nodes",
    {count: str(count) for count in (1, 2, 3)},
    "the files describe only one broker",
    "--nodes",
    "broker",
)
ANY_MASTER_RELEASE = Choice(
    "version",
    {CURRENT: "5.x", "4.9.8": "4.x"},
    "the files do not give the version",
    "--set version",
)
ANY_CONTROLLED_RELEASE = evolve(
    ANY_MASTER_RELEASE, values={CURRENT: "5.1.1 to 5.3", "5.1.0": "5.0.0 to 5.1.0"}
)
ANY_DLEDGER_RELEASE = evolve(
    ANY_MASTER_RELEASE, values={CURRENT: "4.8.0 or later", "4.7.1": "4.5.0 to 4.7.1"}
)
ANY_UNCLEAN_ELECTION = Choice(
    "unclean_election",
    {False: "false", True: "true"},
    f"{UNCLEAN} is a controller setting, and no controller's file was found",
    "--set unclean_election",
)


def single_voter(noun: str) -> str:
    return f"a single {noun}: there is no failover while it is down"


def same_settings(absent: str) -> str:
    return f"the other members ({absent}) have the same settings"


def mixed_groups(place: Place) -> InputError:
    message = "these files mix master-slave groups with other modes"
    return InputError(place, message, "Use splitbrain audit, which checks each group.")


def both_modes(server: RocketmqServer) -> InputError:
    message = f"the broker exits: {CONTROLLER_MODE} and {DLEDGER_MODE} cannot both be true"
    return InputError(server.value(DLEDGER_MODE).place or server.node.place, message)


def other_mode(server: RocketmqServer, group: ServerGroup) -> InputError:
    message = "this broker uses another replication mode than the rest of its group"
    return InputError(server.node.place, message, related=(group.place,))


def untrimmed_name(place: Place) -> InputError:
    message = f"{NAME} ends in white space, which makes it another group before {TRIMMED}"
    return InputError(place, message, "Remove the white space.")


def slave_without_id(slave: RocketmqServer) -> InputError:
    place = slave.value(ID).place or slave.node.place
    return InputError(place, "the broker exits with: Slave's brokerId must be > 0")


def no_master(group: ServerGroup) -> UnknownValueError:
    message = f"no master with this slave's {NAME} is in the files"
    return UnknownValueError(group.place, message, "Check the master's file together with it.")


def no_controller_address(server: RocketmqServer) -> InputError:
    message = "controllerAddr is not set, so the broker never gets a role"
    return InputError(server.node.place, message)


def may_lack_messages(server: RocketmqServer, name: str) -> UnknownValueError:
    message = f"with {name} an electable broker can lack messages; this is not modelled"
    return UnknownValueError(server.value(name).place or server.node.place, message)


def members_not_run(place: Place, name: str, absent: str) -> UnknownValueError:
    message = f"{name} lists {absent}, which this deployment does not run"
    return UnknownValueError(place, message, "Check the files of all members together.")
