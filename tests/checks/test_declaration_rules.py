"""What a model declares is checked or refused, and a check that shows nothing does not pass."""

import json
from textwrap import dedent

import pytest
from attrs import frozen

from splitbrain import check, invariant
from splitbrain.checks.plan import select_properties
from splitbrain.loading.registry import find, installed
from splitbrain.models.etcd.model import Etcd

CLAIMS = """
from attrs import evolve, frozen
from splitbrain import *

@frozen
class Node:
    id: Id
    leads: bool = False

    def is_harmless(self):
        return not self.leads or "it leads"

    @property
    def looks_harmless(self):
        return not self.leads or "it leads"

    def complaint(self):
        return "negative" if self.id.number < 0 else self.id.number > 9

    def get(self, key):
        return key == "leads" or "not found"

@invariant
def harmless(nodes):
    return True

@frozen
class Claims(Protocol):
    properties = (harmless,)

    def initial(self, id):
        return Node(id)

    def may_claim(self, s):
        return not s.leads

    @timeout(when=may_claim)
    def claim(self, s):
        return Outcome(evolve(s, leads=True))
"""
WORKER = """
from attrs import frozen
from splitbrain import *

@frozen
class View:
    id: Id
    jobs: dict[str, int]

@invariant
def harmless(views):
    return True

class Worker(Implementation):
    properties = [harmless]

    def __init__(self, id, peers, disk, send):
        self.tell = lambda: send(peers[0], "taken")
        self.jobs = {}

    @timeout(when=lambda self: not self.jobs)
    def take(self):
        self.jobs["db"] = 1
        self.tell()

    def receive(self, src, message):
        pass

    def view(self):
        return View(self.id, self.jobs)
"""
CI = ("--search=hunt", "--ci", "--workers=1", "--walks=5")


@pytest.fixture
def write(tmp_path):
    """Writes a file whose class `Mine` is a subclass with this body, and returns its name."""

    def write_model(definitions="", body="pass", base=CLAIMS):
        header = "@frozen\nclass Mine(Claims):" if base is CLAIMS else "class Mine(Worker):"
        members = dedent(body).replace("\n", "\n    ")
        (tmp_path / "mine.py").write_text(
            f"{base}\n{dedent(definitions)}\n{header}\n    {members}\n"
        )
        return f"{tmp_path / 'mine.py'}:Mine"

    return write_model


@pytest.mark.ci
@pytest.mark.parametrize("model", installed(), ids=lambda model: model.name)
def test_a_property_that_a_subclass_adds_is_checked(model):
    @invariant
    def added(views):
        return False

    @frozen
    class Extended(model.protocol):
        properties = (*model.protocol.properties, added)

    defaults = model.protocol().promises()
    assert select_properties(model.protocol(), ()) == defaults
    assert set(select_properties(Extended(), ())) == {*defaults, added}
    assert check(Extended(), max_states=1, engine="reference").verdicts["added"] == "violated"


def test_a_list_of_only_optional_properties_is_checked():
    optional = next(prop for prop in Etcd.properties if prop not in Etcd().promises())

    @frozen
    class Narrowed(Etcd):
        properties = (optional,)

    assert optional in select_properties(Narrowed(), ())


FORGOTTEN = """
@invariant
def forgotten(views):
    return False
"""


@pytest.mark.ci
def test_a_property_missing_from_the_default_properties_is_named(command, write):
    body = "properties = (harmless, forgotten)\ndef promises(self): return (harmless,)"
    assert command("check", write(FORGOTTEN, body)) == 0
    assert "because `promises` omits them: forgotten" in command.out


@pytest.mark.ci
@pytest.mark.parametrize("base", [CLAIMS, WORKER], ids=["model", "adapter"])
@pytest.mark.parametrize("where", ["definitions", "body"])
def test_a_property_that_no_model_lists_is_named(command, write, base, where):
    model = write(base=base, **{where: FORGOTTEN})
    assert command("check", model, "--json") == 0
    (name,) = json.loads(command.out)["unlisted_properties"]
    assert name.endswith("forgotten")
    assert command("sweep", model, "--over=nodes=2") == 0
    assert "forgotten" in command.err
    assert command("lint", model) == 1
    assert "forgotten is never checked" in command.out
    with pytest.warns(UserWarning, match="forgotten"):
        check(find(model).protocol()).assert_holds()


@pytest.mark.ci
@pytest.mark.parametrize("base", [CLAIMS, WORKER], ids=["model", "adapter"])
def test_only_an_adapter_has_optional_properties(command, write, base):
    assert (
        command("check", write(FORGOTTEN, "optional_properties = (forgotten,)", base), "--json")
        == 0
    )
    unlisted = json.loads(command.out).get("unlisted_properties", [])
    assert unlisted == (["forgotten"] if base is CLAIMS else [])


@pytest.mark.ci
def test_a_property_of_another_model_is_not_named(command, write):
    other = f"{FORGOTTEN}\n@frozen\nclass Other(Claims):\n    properties = (forgotten,)"
    assert command("check", write(other)) == 0
    assert "forgotten" not in command.out


@pytest.mark.parametrize(
    ("field", "problem"),
    [
        ("disk: Disk = Disk()", "resets all of Server.disk"),
        ("disks: tuple = (Disk(),)", "resets all of Server.disks"),
        ("disk: Disk = durable(Disk())", "keeps all of Server.disk, also cache"),
    ],
)
def test_durable_in_a_nested_record_is_refused_once_it_matters(command, write, field, problem):
    classes = f"""
        @frozen
        class Disk:
            term: int = durable(0)
            cache: int = 0

        @frozen
        class Server(Node):
            {field}
    """
    model = write(classes, "def initial(self, id): return Server(id)")
    assert command("check", model) == 0
    assert command("check", model, "--crashes=1") == 75
    assert f"durable() has no effect on Disk.term, because a crash {problem}" in command.err


@pytest.mark.ci
def test_a_copy_of_a_local_state_may_be_volatile(command, write):
    classes = "@frozen\nclass Server(Node):\n    copy: object = None\n    term: int = durable(0)"
    model = write(classes, "def initial(self, id): return Server(id, copy=Server(id))")
    assert command("check", model, "--crashes=1") == 0


@pytest.mark.ci
@pytest.mark.parametrize(
    "options",
    [{}, {"engine": "table"}, {"search": "dfs"}, {"reduce": True}, {"crashes": 1, "restarts": 1}],
    ids=str,
)
def test_a_search_without_a_step_is_vacuous(write, options):
    model = find(write(body="def may_claim(self, s): return s.id.number == 0")).protocol()
    report = check(model, **options)
    assert report.report.exit_code == 21
    with pytest.raises(AssertionError, match="no handler of the model ever took a step"):
        report.assert_holds()


@pytest.mark.ci
def test_a_restart_is_no_step_of_an_adapter(command, write):
    model = write(body="@timeout(when=lambda self: False)\ndef take(self): pass", base=WORKER)
    assert command("check", model, "--crashes=1", "--restarts=1") == 21


def with_condition(write, condition):
    definitions = f"""
        def follows(node):
            if node.leads:
                return f"{{node.id}} leads"
            return True

        def problem(node):
            return "negative" if node.id.number < 0 else None

        @invariant
        def mine(nodes):
            return {condition}
    """
    return write(definitions, "properties = (mine,)")


@pytest.mark.ci
@pytest.mark.parametrize(
    "condition",
    [
        'all(not n.leads or "leads" for n in nodes)',
        'all([f"{n.id} leads" if n.leads else True for n in nodes])',
        "all(follows(n) for n in nodes)",
        "all(map(follows, nodes))",
        "all(n.is_harmless() for n in nodes)",
        "all(n.looks_harmless for n in nodes)",
        "all(rule(nodes[0]) for rule in (bool, follows))",
        "not [n for n in nodes if not follows(n)]",
        "all(not n.leads or __name__ for n in nodes)",
        'all((n.leads is False, "leads") for n in nodes)',
        '(not nodes[0].leads or "leads") and len(nodes) > 1',
    ],
)
def test_a_condition_that_cannot_fail_is_an_error(command, write, condition):
    model = with_condition(write, condition)
    for options in ((), CI):
        assert command("check", *options, model) == 75
        assert "tests nothing" in command.err


@pytest.mark.ci
@pytest.mark.parametrize(
    "condition",
    [
        'all(n.id.number > 0 for n in nodes) or "negative"',
        "not any(problem(n) for n in nodes)",
        "not any(n.complaint() for n in nodes)",
        "not [n for n in nodes if n.complaint()]",
        "not any({}.get(n.id) for n in nodes)",
        "all(n.is_harmless() is not None for n in nodes)",
        'len(nodes) > 1 and (len(nodes) < 9 or "too many")',
    ],
)
def test_an_explanation_in_its_right_place_holds(command, write, condition):
    assert command("check", with_condition(write, condition)) == 0


DEAD_BRANCH = """
@timeout(when=lambda s: not s.leads)
def claim(self, s):
    "A docstring has no instructions."
    if s.id.number < 0:
        raise ValueError
    if s.id.number == 9:
        return ()
    return Outcome(evolve(s, leads=True))
"""


@pytest.mark.ci
@pytest.mark.parametrize("option", ["--engine=reference", "--engine=table", "--reduce"])
def test_a_line_that_never_ran_is_named(command, write, tmp_path, option):
    assert command("check", write(body=DEAD_BRANCH), option) == 0
    lines = [line.strip() for line in (tmp_path / "mine.py").read_text().splitlines()]
    assert f"handlers that never ran: mine.py:{lines.index('return ()') + 1}\n" in command.out


@pytest.mark.ci
def test_an_assertion_hides_no_later_line(command, write):
    body = DEAD_BRANCH.replace("return ()", "assert s.leads\n        return ()")
    assert command("check", write(body=body)) == 0
    assert "never ran" in command.out


@pytest.mark.ci
def test_a_line_that_only_initial_runs_is_not_named(command, write):
    helper = "def reset(s, is_new):\n    if is_new:\n        return s\n    return Node(s.id, True)"
    body = """
    def initial(self, id):
        return reset(Node(id), True)

    @timeout(when=lambda s: not s.leads)
    def claim(self, s):
        return Outcome(reset(s, False))
    """
    assert command("check", write(helper, body)) == 0
    assert "never ran" not in command.out


@pytest.mark.ci
def test_a_sample_of_the_calls_is_called_one(command, write, monkeypatch):
    monkeypatch.setattr("splitbrain.checks.diagnosis.unrun_lines.MAX_CALLS", 4)
    assert command("check", write(body=DEAD_BRANCH)) == 0
    assert "did not run in a sample of the calls" in command.out


def with_goal(write, condition):
    goal = f"@reachable\ndef goal(views):\n    return {condition}"
    return write(goal, "properties = [harmless, goal]", WORKER)


@pytest.mark.ci
def test_a_hunt_must_meet_a_listed_goal(command, write, monkeypatch):
    monkeypatch.setattr("splitbrain.checks.hunt_runner.hunting.MAX_FURTHER_WALKS", 20)
    assert command("check", with_goal(write, "len(views[0].jobs) > 1"), *CI) == 21
    assert "--ci failed: no walk reached goal" in command.out
    assert "seed 0: 25 walks" in command.out
    assert command("check", with_goal(write, "len(views[0].jobs) > 0"), *CI) == 0


@pytest.mark.ci
def test_a_hunt_takes_further_walks_for_evidence(command, write):
    model = with_goal(write, "[len(view.jobs) for view in views] == [0, 1, 0]")
    extended = 0
    for seed in range(6):
        assert command("check", model, *CI[:-1], "--walks=1", f"--seed={seed}") == 0
        extended += "further walks" in command.out
    assert extended
    assert command("check", model, "--search=hunt", "--walks=1", "--workers=1") == 20
    assert "seed 0: 1 walk," in command.out


@pytest.mark.ci
@pytest.mark.parametrize(
    ("owns", "exit_code"),
    [
        ('"db" in v.jobs', 12),
        ('any(job == "db" for job in v.jobs)', 12),
        ('("db", 1) in v.jobs', 75),
        ('any(job == "db" for job, _ in v.jobs)', 75),
        ('any(job == "db" for job, _ in v.jobs | v.jobs)', 75),
        ('v.jobs >= {("db", 1)}', 75),
    ],
)
def test_a_mapping_is_not_read_as_pairs(command, write, owns, exit_code):
    prop = f"@invariant\ndef one_owner(views):\n    return sum({owns} for v in views) < 2"
    assert command("check", write(prop, "properties = [one_owner]", WORKER)) == exit_code


def test_a_restart_that_does_nothing_is_no_step(command, write):
    body = """
        def may_claim(self, s): return False
        @upon(Restart)
        def recover(self, s): return Outcome(s)
    """
    assert command("check", write(body=body), "--crashes=1", "--restarts=1") == 21


def test_a_property_that_compares_an_id_with_its_name_is_named(command, write):
    assert command("check", with_condition(write, 'not any(n.id == "n2" for n in nodes)')) == 75
    assert "mine.py:" in command.err and "compare str(id)" in command.err


@pytest.mark.ci
@pytest.mark.parametrize(("rare", "is_named"), [(2, False), (9, True)])
def test_a_line_that_only_a_skipped_call_runs_is_not_named(
    command, write, monkeypatch, rare, is_named
):
    monkeypatch.setattr("splitbrain.checks.diagnosis.unrun_lines.CALLS_PER_ROUND", 1)
    helper = "def shared(is_rare):\n    if is_rare:\n        return ()\n    return ()"
    body = f"""
    @timeout
    def seldom(self, s):
        return shared(True) if s.id.number == {rare} else ()

    @timeout
    def always(self, s):
        return shared(False)
    """
    assert command("check", write(helper, body)) == 0
    assert ("never ran" in command.out) == is_named
