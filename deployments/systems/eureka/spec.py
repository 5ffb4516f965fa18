"""Eureka as a system."""

from functools import partial

from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.rules.causes import PROBES, STORAGE
from splitbrain.configuration.system import ModelSpec, SystemSpec
from splitbrain.configuration.vocabulary import Vocabulary
from splitbrain.systems.eureka import advice, inputs, launch
from splitbrain.systems.eureka.checks import checks
from splitbrain.systems.eureka.denials import DENIALS
from splitbrain.systems.eureka.facts import server_facts
from splitbrain.systems.eureka.scenarios import FACTS, scenarios
from splitbrain.systems.eureka.settings import SCHEMA
from splitbrain.systems.eureka.topology import membership

SYSTEM = SystemSpec(
    title="Eureka",
    keywords="eureka",
    vocabulary=Vocabulary(products="eureka"),
    schema=SCHEMA,
    models=(ModelSpec("eureka", scenarios, {"nodes": 3}, advice.explain, advice.fixes, FACTS),),
    checks=checks,
    facts=server_facts,
    exempt={
        "network/idle-connections": "servers replicate every heartbeat",
        **dict.fromkeys(PROBES, "a server is ready without its peers"),
        **dict.fromkeys(STORAGE, "the registry is in memory"),
        "network/loopback-advertised": "peers use only the listed URLs",
        "network/duplicate-address": "peers use only the listed URLs",
    },
    membership=membership,
    cluster_hint=r"eureka[-_]?(?:server|cluster|peer)(?![-_]?(?:ur[il]|host|port))|(?:image|chart).*eureka",
    member_sign=r"peer-?eureka-?nodes-?update|enable-?self-?preservation[\"'\]]* *[:=]",
    newest_release=lambda node: "2.0",
    runbook=partial(read_runbook, __package__),
    rules=advice.RULES,
    denials=DENIALS,
    files=(
        "application.yml",
        *(
            f"{name}*.{kind}"
            for name in ("application", "bootstrap")
            for kind in ("yml", "yaml", "properties")
        ),
    ),
    recognise=inputs.recognise,
    format="yaml",
    special=inputs.special,
    images=launch.IMAGES,
    programs=launch.PROGRAMS,
    launch=launch.launch,
)
