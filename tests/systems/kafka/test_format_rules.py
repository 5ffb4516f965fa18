"""A dynamic controller quorum holds only if the files show how it gets its first voters."""

import pytest

from splitbrain.configuration.rules.assumptions import denial_of
from tests.support.systems import audited, write
from tests.systems.kafka.deployments import SAFE, compose

RULE = "kraft/dynamic-quorum"
SERVERS = "k1:9093,k2:9093,k3:9093"
VOTERS = ",".join(f"{n}@k{n}:9093:{str(n) * 22}" for n in (1, 2, 3))
INITIAL = f"-t ID --initial-controllers {VOTERS}"
STATUS = "LeaderId: 1\nCurrentVoters: [1,2,3]\n"


def settings(id, servers=SERVERS):
    return {
        "node.id": id,
        "process.roles": "broker,controller",
        "controller.quorum.bootstrap.servers": servers,
        "log.dirs": "/data",
    }


def properties(id, servers=SERVERS):
    return "".join(f"{name}={value}\n" for name, value in settings(id, servers).items())


def containers(image, prefix="KAFKA_", extra=None, **keys):
    def variables(id):
        own = {prefix + k.upper().replace(".", "_"): v for k, v in settings(id).items()}
        return {**own, **SAFE, "KAFKA_CLUSTER_ID": "ID", **(extra or {})}

    return {f"k{n}": {"image": image, "environment": variables(n), **keys} for n in (1, 2, 3)}


def scripted(folder, options, servers=SERVERS):
    """Containers that format their storage with these options, and start Kafka themselves."""
    services, files = {}, {}
    for n, own in enumerate(options, 1):
        script = f"kafka-storage.sh format {own} -c /c/k.properties" if own else "true"
        services[f"k{n}"] = {
            "image": "apache/kafka:4.1.0",
            "command": ["sh", "-c", f"{script}; exec kafka-server-start.sh /c/k.properties"],
            "volumes": [f"./k{n}:/c"],
        }
        files[f"k{n}/k.properties"] = properties(n, servers)
    return compose(folder, services, files)


def denying(row):
    """The rules that keep the cluster's startup from holding, which all its checks must share."""
    assert row.checks
    (rules,) = {
        frozenset(
            d.rule for d in c.spec.diagnostics if denial_of(d).covers("startup", "availability")
        )
        for c in row.checks
    }
    return rules - {"kafka/too-few-brokers"}


@pytest.mark.parametrize(
    "image", ["apache/kafka:4.3.1", "apache/kafka-native", "confluentinc/cp-kafka:8.0.0"]
)
def test_an_image_that_passes_no_voters(tmp_path, image):
    services = containers(image, extra={"KAFKA_INITIAL_CONTROLLERS": VOTERS})
    assert denying(compose(tmp_path, services)) == {RULE}


def test_formatting_before_the_script_of_such_an_image_does_not_help(tmp_path):
    script = f"kafka-storage.sh format {INITIAL} -c /c/run; exec /etc/kafka/docker/run"
    services = containers("apache/kafka:4.1.0", command=["sh", "-c", script])
    assert denying(compose(tmp_path, services)) == {RULE}


def test_a_controller_that_lists_no_peers(tmp_path):
    service = containers("apache/kafka:4.1.0")["k1"]
    del service["environment"]["KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS"]
    assert RULE in denying(compose(tmp_path, {"k1": service}))


@pytest.mark.parametrize(
    ("version", "voters", "expected"),
    [
        ("4.0.0", VOTERS, set()),
        ("4.0.0", "", {RULE}),
        ("3.9.0", VOTERS, {RULE}),
        ("4.0.0", VOTERS.rpartition(",")[0], {RULE}),
        ("4.0.0", VOTERS.replace("3@", "4@"), {RULE, "identity/wrong-id"}),
        ("4.0.0", f"{VOTERS},4@k4:9093", {RULE}),
        ("4.0.0", f"{VOTERS},4@10.0.0.4:9093:{'4' * 22}", {RULE}),
        ("4.0.0", VOTERS.replace("k3", "k9"), {"network/unknown-peer"}),
    ],
)
def test_the_initial_controllers_of_bitnami(tmp_path, version, voters, expected):
    extra = {"KAFKA_INITIAL_CONTROLLERS": voters}
    services = containers(f"bitnami/kafka:{version}", "KAFKA_CFG_", extra)
    found = denying(compose(tmp_path, services))
    assert found - {"kafka/internal-topics"} == expected


def test_bitnami_takes_the_roles_for_formatting_from_its_variables(tmp_path):
    services = containers("bitnami/kafka:4.0.0")
    for name, service in services.items():
        service["environment"] = {"KAFKA_CLUSTER_ID": "ID", "KAFKA_INITIAL_CONTROLLERS": VOTERS}
        service["volumes"] = [f"./{name}:/bitnami/kafka/config"]
    files = {f"k{n}/server.properties": properties(n) for n in (1, 2, 3)}
    assert denying(compose(tmp_path, services, files)) == {RULE}


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ([INITIAL] * 3, set()),
        ([f"--cluster-id=ID -I {VOTERS}"] * 3, set()),
        ([INITIAL, INITIAL, ""], {RULE}),
        ([INITIAL, INITIAL, INITIAL.replace("333", "444")], {RULE}),
        ([INITIAL, INITIAL, INITIAL.replace("ID", "OTHER")], {RULE}),
        ([INITIAL.replace("ID", "$$(kafka-storage.sh random-uuid)")] * 3, {RULE}),
        (["-t ID --no-initial-controllers"] * 3, {RULE}),
        (["-t ID --standalone", *["-t ID --no-initial-controllers"] * 2], {RULE}),
        (["-t ID --standalone"] * 3, {RULE, "identity/cluster-differs"}),
    ],
)
def test_the_commands_of_three_containers(tmp_path, options, expected):
    assert denying(scripted(tmp_path, options)) == expected


@pytest.mark.parametrize(
    ("options", "expected"),
    [("-t $$(kafka-storage.sh random-uuid) --standalone", set()), ("-t ID", {RULE})],
)
def test_the_command_of_the_only_controller(tmp_path, options, expected):
    assert denying(scripted(tmp_path, [options], "k1:9093")) == expected


@pytest.mark.parametrize(
    ("others", "expected"),
    [
        ({}, {RULE}),
        ({"format.sh": f"kafka-storage.sh format {INITIAL} -c config/server.properties\n"}, set()),
        ({"format.sh": f"kafka-storage.sh format {INITIAL} -c other.properties\n"}, {RULE}),
        ({"format.sh": "kafka-storage.sh format -t ID -s -c server.properties\n"}, {RULE}),
        ({"status.txt": STATUS}, set()),
    ],
)
def test_the_files_of_hosts(tmp_path, others, expected):
    files = {f"k{n}/server.properties": properties(n) for n in (1, 2, 3)}
    (row,) = audited(write(tmp_path, files | others))
    assert denying(row) == expected


def test_a_broker_whose_controllers_are_not_in_the_files(tmp_path):
    text = properties(4).replace("broker,controller", "broker")
    (row,) = audited(write(tmp_path, {"server.properties": text}))
    assert denying(row) == {RULE}
