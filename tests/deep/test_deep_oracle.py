"""On mutants of small models, plain checks confirm all that the table of a deep check says."""

import re
import shlex
from random import Random

import pytest

from splitbrain import check
from splitbrain.loading.registry import find
from tests.support.elections import DURABLE
from tests.support.quorums import PINGS
from tests.tiers.markers import marked

#: Each model with its possible edits, of which some are harmless.
MODELS = (
    (
        PINGS.replace("KIND", 'at_rest(holds="with-majority")'),
        {
            "SLACK = 0": ["SLACK = 1", "SLACK = -1", "SLACK = 2"],
            "@at_rest(": ["@recoverable(healed=True, ", "@recoverable(", "@eventually_always("],
            "== 1": ["<= 1", ">= 1"],
            "min(voters)": ["max(voters)", "self.processes()[0]"],
            "leads=self": ["leads=s.leads or self"],
            "leads: bool = False": ["leads: bool = durable(False)"],
        },
    ),
    (
        DURABLE,
        {
            "durable(None)": ["None"],
            "> self.nodes": [">= self.nodes"],
            "    properties =": [
                '    environment = Environment(network="fifo")\n    properties =',
                "    environment = Environment(budget=Budget(crashes=1))\n    properties =",
            ],
            "@frozen\nclass Election": [
                '@tolerates("rollouts")\n@frozen\nclass Election',
                '@tolerates("duplicates", "lost_disks")\n@frozen\nclass Election',
            ],
        },
    ),
)
CLAIMED_FAULTS = ({"crashes": 1}, {"crashes": 1, "restarts": 1}, {"partitions": 1}, {"pauses": 1})


def write_mutant(folder, seed):
    random = Random(seed)
    source, edits = MODELS[seed % len(MODELS)]
    for old in random.sample([*edits], random.randint(1, 2)):
        assert source.count(old) == 1
        source = source.replace(old, random.choice(edits[old]))
    path = folder / "mutant.py"
    path.write_text(source)
    return str(path)


def plain_verdict(path, nodes, rules):
    model = find(path).build({"nodes": nodes})
    names = [prop.name for prop in model.properties if prop.kind != "reachable"]
    return check(model, properties=names, workers=1, **rules).verdict


@pytest.mark.soak
@pytest.mark.parametrize("seed", marked(range(50), ci=[0], release=range(1, 6)))
def test_plain_checks_confirm_the_table(tmp_path, command, seed):
    path = write_mutant(tmp_path, seed)
    table = command.json("check", path, "--deep", "--workers", 1)
    complete = [row["holds_in"]["scope"] for row in table["rows"] if row["grade"] == "holds"]
    assert complete or table["findings"]
    for scope in complete:
        rules = {name: value for name, value in scope.items() if name != "nodes" and value != []}
        assert plain_verdict(path, scope["nodes"], rules) == "holds", scope
    for finding in table["findings"]:
        repeated = command.json(*shlex.split(finding["command"])[1:])
        violated = [
            each["name"] for each in repeated["properties"] if each["verdict"] == "violated"
        ]
        declared = [re.sub("_(always|with_majority)$", "", name) for name in violated]
        assert finding["property"] in declared
    if table["verdict"] == "passed":
        for faults in CLAIMED_FAULTS:
            assert plain_verdict(path, 3, faults) != "violated", faults
