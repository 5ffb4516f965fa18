"""The system: Elasticsearch of every version, and OpenSearch."""

from functools import partial

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.system import ModelSpec, SystemSpec
from splitbrain.configuration.vocabulary import Part, Vocabulary
from splitbrain.systems.elasticsearch import (
    data_nodes,
    names,
    zen,
    zen2,
    zen2_advice,
    zen2_scenarios,
    zen_advice,
    zen_scenarios,
)
from splitbrain.systems.elasticsearch.advice import findings
from splitbrain.systems.elasticsearch.ansible import role_settings
from splitbrain.systems.elasticsearch.charts import read_values
from splitbrain.systems.elasticsearch.checks import checks
from splitbrain.systems.elasticsearch.denials import DENIALS
from splitbrain.systems.elasticsearch.distribution import DISTRIBUTION
from splitbrain.systems.elasticsearch.grouping import PACKAGE, grouping, packages
from splitbrain.systems.elasticsearch.images import IMAGES, command_line
from splitbrain.systems.elasticsearch.network import facts, master_probes
from splitbrain.systems.elasticsearch.nodes import membership
from splitbrain.systems.elasticsearch.operators import AUTOSCALER, KINDS, read_resource
from splitbrain.systems.elasticsearch.output import KEYWORDS, TABLE, read_output
from splitbrain.systems.elasticsearch.releases import (
    is_opensearch,
    runs_zen2,
)
from splitbrain.systems.elasticsearch.settings import SCHEMA, recognise
from splitbrain.systems.elasticsearch.shard_scenarios import with_shards

RULES = {
    "minimum-too-low": "minimum_master_nodes is not a majority, so two masters can be elected.",
    "old-election": "Before version 5, two masters are possible even with a majority quorum.",
    "no-quorum": "Too few master-eligible nodes remain to elect a master.",
    "lost-update": (
        "Before version 7, failovers can lose any number of acknowledged cluster state updates."
    ),
    "ephemeral-storage": "A master-eligible node restarts with an empty data path.",
    "ephemeral-shards": "All copies of a shard can be on nodes that restart empty.",
    "no-shard-copy": "A fault leaves no data node that can be the primary of a shard.",
    "separate-bootstrap": "Master-eligible nodes can bootstrap separate clusters.",
    "never-forms": "A new cluster cannot elect its first master.",
    "bootstrap-entry": "An entry of cluster.initial_master_nodes matches no master-eligible node.",
    "dynamic-minimum": "minimum_master_nodes is lower in a file than in the running cluster.",
    "no-vote": "The file belongs to a node that is not master-eligible.",
    "seed-hosts": "The seed hosts are missing, or have a placeholder, a duplicate or a port range.",
    "unsafe-setting": "A setting gives up replicas or durability.",
    "version": "A setting does not fit the version.",
}
ZEN = ModelSpec(
    zen.MODEL,
    partial(with_shards, zen_scenarios.scenarios, documents=False),
    {"nodes": 3, "minimum_master_nodes": 2, "version": "6.x"},
    zen_advice.explain,
    zen_advice.fixes,
    {"ephemeral": False, "voters_per_host": 0, "gate": "rejoined", **data_nodes.FACTS},
    rejoin_probes=master_probes,
    emptied={"ephemeral": True, "ephemeral_copies": 2},
)
ZEN2 = ModelSpec(
    zen2.MODEL,
    partial(with_shards, zen2_scenarios.scenarios, documents=True),
    {"nodes": 3},
    zen2_advice.explain,
    zen2_advice.fixes,
    {
        "ephemeral": "none",
        "formed": False,
        "bootstrap_once": False,
        "hosts": "",
        "gate": "rejoined",
        **data_nodes.FACTS,
    },
    rejoin_probes=master_probes,
    emptied={"ephemeral": "all", "ephemeral_copies": 2},
)


def _renamed(node: Node) -> dict[str, str]:
    return {names.HOSTS: names.SEEDS} if runs_zen2(node) else {}


_LOOKALIKES = (
    ("variables of an Ansible role", r"(?:es|elasticsearch)_\w+"),
    ("a Beats file", r"output\.(?:elasticsearch|logstash)\..+"),
    (
        "kibana.yml",
        r"(?:elasticsearch\.(?:url|hosts|username)|kibana\.\w+|server\.(?:port|host|name))",
    ),
    ("logstash.yml", r"xpack\.monitoring\.elasticsearch\..+"),
    ("a Salt pillar", r"elasticsearch\.(?:config|lookup|version|pkg|sls)"),
    ("Helm values", "esConfig|minimumMasterNodes"),
)
SYSTEM = SystemSpec(
    title="Elasticsearch",
    keywords=(
        r"elasticsearch|opensearch|discovery\.(?:zen|seed_|type)|minimum_?master_?nodes|seed_hosts"
        r"|cluster\.(?:name|initial_)|node\.(?:master|role)|esMajorVersion|unicast|cat.nodes|esConfig"
        r"|esJavaOpts|nodeGroup|nodeSets|masterOnly|elastic(?:_version|\.co/)|\bes_version|"
    )
    + KEYWORDS,
    vocabulary=Vocabulary(
        products="elasticsearch|opensearch",
        publishers=r"elastic|opensearch[\w-]*",
        lookalikes=_LOOKALIKES,
        parts=(Part(AUTOSCALER, "Elasticsearch", (("spec", "elasticsearchRef", "name"),)),),
    ),
    schema=SCHEMA,
    models=(ZEN, ZEN2),
    checks=checks,
    facts=facts,
    renamed=_renamed,
    product=lambda cluster: (
        "OpenSearch" if any(map(is_opensearch, cluster.servers or cluster.nodes)) else ""
    ),
    is_cluster=lambda cluster: any(node.fragment != PACKAGE for node in cluster.nodes),
    member_sign="|".join(
        rf"{name}[\"'\]]* *[:=]"
        for name in (
            "seed_hosts",
            "unicast[._]hosts",
            "(?:initial|minimum|cluster)_m(?:aster|anager)_nodes",
        )
    ),
    membership=membership,
    grouping=grouping,
    references=packages,
    findings=findings,
    distribution=DISTRIBUTION,
    newest_release=lambda node: "3.6" if is_opensearch(node) else "9.5",
    runbook=partial(read_runbook, __package__),
    rules={f"elasticsearch/{rule}": text for rule, text in RULES.items()},
    denials=DENIALS,
    files=("elasticsearch.yml", "opensearch.yml", "elasticsearch.yaml"),
    recognise=recognise,
    format="yaml",
    output=read_output,
    is_output=TABLE.match,
    state_commands="`_cat/nodes?v` and `_cluster/health`",
    chart=lambda tree: [*role_settings(tree)] or read_values(tree),
    kinds=KINDS,
    resource=read_resource,
    images=IMAGES,
    variables=r"NUMBER_OF_MASTERS",
    programs=r"elasticsearch|opensearch|eswrapper|es-docker|systemd-entrypoint",
    command_line=command_line,
    tools=r"(?:elasticsearch|opensearch)-(?:certutil|certgen|keystore|plugin|users|setup-passwords|reset-password|service-tokens)|securityadmin\.sh",
)
