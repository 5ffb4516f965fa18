"""ZooKeeper as a system."""

from functools import partial

from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.system import ModelSpec, SystemSpec
from splitbrain.configuration.vocabulary import Vocabulary
from splitbrain.systems import confluent_platform
from splitbrain.systems.zookeeper import advice, clients, images, inputs, operators
from splitbrain.systems.zookeeper.checks import checks
from splitbrain.systems.zookeeper.denials import DENIALS
from splitbrain.systems.zookeeper.network import facts, findings
from splitbrain.systems.zookeeper.output import SENTENCES
from splitbrain.systems.zookeeper.scenarios import FACTS, REJOIN_PROBES, scenarios
from splitbrain.systems.zookeeper.servers import membership
from splitbrain.systems.zookeeper.settings import SCHEMA

SYSTEM = SystemSpec(
    title="ZooKeeper",
    keywords=r"zookeeper|zoo\w*\.cfg|zkServer|k8szk|\bZOO_|tickTime|clientPort|\bserver\.\d+\s*="
    r"|zk_server_state|/myid ?\Z",
    vocabulary=Vocabulary(
        products="zookeeper", abbreviations="zk|zoo", publishers=r"confluent\w*", node_files="zoo"
    ),
    schema=SCHEMA,
    models=(
        ModelSpec(
            "zab",
            scenarios,
            {"nodes": 3},
            advice.explain,
            advice.fixes,
            FACTS,
            rejoin_probes=REJOIN_PROBES,
            emptied={"ephemeral": "all"},
        ),
    ),
    checks=checks,
    facts=facts,
    exempt={
        "network/missing-member": "the search covers a listed member that does not run",
        "network/duplicate-address": "the search covers two servers with one myid",
    },
    findings=findings,
    membership=membership,
    grouping=clients.grouping,
    references=clients.references,
    newest_release=lambda node: "3.9",
    runbook=partial(read_runbook, __package__),
    rules=advice.RULES,
    denials=DENIALS,
    files=("zoo.cfg", "zoo*.cfg", "zookeeper*.properties", "*.cfg.dynamic*"),
    recognise=inputs.recognise,
    format="properties",
    output=inputs.read_output,
    is_output=SENTENCES.match,
    special=inputs.special,
    state_commands="`conf` and `mntr` from every server",
    distribution=images.DISTRIBUTION,
    variables=r"ZOO_(?:MY|SERVER)_ID|ZOOKEEPER_(?:SERVER_)?ID|ZK_REPLICAS",
    member_sign=r":2888:3888|zoo(?<!\wzoo)(?:keeper)?_(?:my|server)_id\b",
    images=images.IMAGES,
    guesses=images.tutorial_copies,
    programs=inputs.PROGRAMS,
    command_line=inputs.command_line,
    tools=inputs.TOOLS,
    parent_charts=f"{confluent_platform.CHART}|cp-kafka",
    chart=operators.chart_nodes,
    kinds=("Kafka", "ZookeeperCluster", "Zookeeper"),
    resource=operators.operator_nodes,
)
