"""A property counts as one that judges each node by itself only if its source shows that."""

import runpy

import pytest

from splitbrain import at_rest
from splitbrain.checks.diagnosis.per_node_goals import is_per_node

PER_NODE = [
    "return all(n.done for n in nodes if n.id not in world.down)",
    "return not any([n.waits for n in nodes]) or 'a node waits'",
    "return all(n.done for n in nodes) and all(e.saved for n in nodes for e in n.log)",
    "if world.cut:\n    return True\nreturn all(n.done for n in nodes)",
    "asking = [n for n in nodes if n.asked]\nreturn all(n.done for n in asking)",
    "for n in nodes:\n    if not n.done:\n        return f'{n.id} waits'\nreturn True",
    "voters = [n.id for n in nodes if n.id.kind in ['server']]\n"
    "nodes = [n for n in nodes if world.reaches_majority(n.id, voters) or n.done] or nodes\n"
    "return all(n.done for n in nodes)",
]
RELATING = [
    "return sum(n.leads for n in nodes) == 1 and all(n.term == 1 for n in nodes)",
    "return all(n.commits for n in nodes) or all(n.aborts for n in nodes)",
    "return all(n.value == nodes[0].value for n in nodes)",
    "return all(a.value == b.value for a in nodes for b in nodes)",
    "return all(n.done for n in nodes if any(other.done for other in nodes))",
    "return all(a.log == b.log for a, b in zip(nodes, nodes[1:]))",
    "return helper(nodes)",
    "leaders = [n for n in nodes if n.leads]\nreturn len(leaders) < 2",
    "leaders = [n.id for n in nodes if n.leads]\nreturn all(n.follows in leaders for n in nodes)",
    "values = [n.value for n in nodes]\nreturn len(set(values)) == 1",
    "seen = set()\nfor n in nodes:\n    seen.add(n.value)\nreturn len(seen) == 1",
    "for a in nodes:\n    for b in nodes:\n        if a != b:\n            return False\nreturn True",
]


@pytest.mark.parametrize("arguments", ["", "holds='with-majority'"])
@pytest.mark.parametrize("body", PER_NODE + RELATING)
def test_the_form_of_the_body_decides(body, arguments, tmp_path):
    lines = "".join(f"    {line}\n" for line in body.splitlines())
    path = tmp_path / "goal.py"
    path.write_text(f'@at_rest({arguments})\ndef goal(nodes, world):\n    """Text."""\n{lines}')
    goal = runpy.run_path(str(path), {"at_rest": at_rest})["goal"]
    assert is_per_node(goal) == (body in PER_NODE)


def test_a_declared_locality_decides():
    @at_rest(over="process")
    def alone(node):
        return node.done

    @at_rest(over="pair")
    def paired(first, second):
        return first.done == second.done

    @at_rest(fields=["done"])
    def all_done(nodes):
        return all(node.done for node in nodes)

    @at_rest(fields=["done"])
    def one_done(nodes):
        return sum(node.done for node in nodes) == 1

    assert [*map(is_per_node, (alone, paired, all_done, one_done))] == [True, False, True, False]


def test_a_property_without_source_may_relate_nodes():
    scope = {"at_rest": at_rest}
    exec("@at_rest\ndef goal(nodes):\n    return all(n.done for n in nodes)", scope)
    assert not is_per_node(scope["goal"])
