"""A property that is written for the views of 0.7.0 never gets weaker in silence."""

import warnings
from textwrap import dedent, indent

import pytest

from splitbrain import check
from splitbrain.checks.hunts.workers import WorkerReport
from splitbrain.loading.registry import find
from splitbrain.search.hunt.baseline import is_same_explanation
from splitbrain.search.hunt.statistics import Statistics

ADAPTER = """
from functools import cache
from attrs import frozen
from splitbrain import *

cached_items = cache(frozenset)

@frozen(cache_hash=True)
class View:
    id: Id
    data: dict[str, str]
    counts: dict[Id, int]
    logs: list[dict[str, str]]
    payload: bytes

{properties}

class Replica(Implementation):
    properties = [each for each in globals().values() if hasattr(each, "folds")]

    def __init__(self, id, peers, disk, send):
        self.data = {{}}
        self.tell = lambda: send(peers[0], "written")

    @timeout(when=lambda self: not self.data)
    def write(self):
        self.data = {{"db": self.id}}
        self.tell()

    def receive(self, src, message):
        pass

    def view(self):
        counts = {{self.id: 7}} if self.data else {{}}
        return View(self.id, self.data, counts, [self.data], b"ab" if self.data else b"")
"""
HUNT = ("--search=hunt", "--ci", "--walks=20")
ONE_VALUE = "len({item for v in views for item in v.data}) < 2"
PAIRS = "reads View.data as a set of pairs"


def invariant(condition, name="mine", options=""):
    return f"@invariant({options})\ndef {name}(views):\n{indent(f'return {condition}', '    ')}\n"


@pytest.fixture
def write(tmp_path):
    def write_adapter(*properties):
        text = ADAPTER.format(properties="\n".join(map(dedent, properties)))
        (tmp_path / "mine.py").write_text(text)
        return f"{tmp_path / 'mine.py'}:Replica"

    return write_adapter


@pytest.fixture
def checked(write, command):
    return lambda *properties: command("check", write(*properties), "--nodes=2", "--workers=1")


@pytest.mark.release(readme=1, ci=2)
@pytest.mark.parametrize(
    "condition",
    [
        ONE_VALUE,
        "len(set().union(*[v.data for v in views])) < 2",
        "len({tuple(v.data) for v in views if v.data}) < 2",
        "not all(v.data for v in views) or sorted(views[0].data) == sorted(views[1].data)",
        "len(views[0].data | views[1].data) < 2",
        "len({item for v in views for item in v.logs[0]}) < 2",
        "len({(v.data and next(iter(v.data))) or 0 for v in set(views)} - {0}) < 2",
        'not any(v.data in {frozenset({("db", "n1")})} for v in views)',
        "len(frozenset().union(*[cached_items(v.data) for v in views])) < 2",
        "all(len(v.payload) < 5 for v in views)",
        'all(item != "a" for v in views for item in v.payload)',
        'not any(v.data and v.payload[1] == "\'" for v in views)',
    ],
)
def test_a_violation_of_only_the_earlier_form_gets_a_warning_with_its_run(
    checked, command, condition
):
    assert checked(invariant(condition)) == 0
    assert "mine is violated with the views of release 0.7.0" in command.out
    assert "mine.py:16: mine has another result" in command.err
    assert "step 1 (n1 write)" in command.err
    assert ".items() or .keys()" in command.err


@pytest.mark.release(ci=1)
@pytest.mark.parametrize(
    ("condition", "exit_code"),
    [
        ('all(value == "n1" for v in views for _, value in v.data)', 12),
        ('all(key == "db" for v in views for key, _ in sorted(v.data))', 0),
        ('all(pair[1] in ("n1", "n2") for v in views for pair in v.data)', 0),
        ("all(pair[1] == 7 for v in views for pair in v.counts)", 0),
        ("all(count == 7 for v in views for _, count in v.counts)", 0),
        ('all(v.data <= {("db", "n1")} for v in views)', 12),
        ("len(views[0].data - views[1].data) < 2", 0),
        # Only one of two fields is read as pairs.
        ("all(v.counts[id] == 7 for v in views for id in v.counts for _, _ in v.data)", 0),
    ],
)
def test_a_property_that_needs_pairs_gets_them(checked, command, condition, exit_code):
    assert checked(invariant(condition)) == exit_code
    assert command.err.count("as a set of pairs") == 1


@pytest.mark.release(ci=1)
@pytest.mark.parametrize(
    ("condition", "exit_code"),
    [
        ("len({key for v in views for key in v.data.keys()}) < 2", 0),
        ("len({pair for v in views for pair in v.data.items()}) < 2", 12),
        ("all(v.data[key] == v.id for v in views for key in v.data)", 0),
        ('all(v.data[key] and key[1:] == "b" for v in views for key in v.data)', 0),
        ("all(len(set(v.data)) < 2 for v in views)", 0),
        ('all(v.data != {("db", "n2")} for v in views)', 12),
        ("all(item > 96 for v in views for item in v.payload)", 0),
        ('all(v.data["other"] for v in views)', 75),
    ],
)
def test_a_property_with_one_meaning_gets_no_warning(checked, command, condition, exit_code):
    assert checked(invariant(condition)) == exit_code
    assert "0.7.0" not in command.out + command.err


@pytest.mark.release(readme=1, ci=2)
@pytest.mark.parametrize(
    "condition",
    [
        'all((lambda key: key[1])(key) != "b" for v in views for key in v.data)',
        'all(max(v.data, key=lambda key: key[1], default="") != "db" for v in views)',
        'all(letter != "b" for v in views for key in v.data for letter in key)',
    ],
)
def test_a_property_may_read_the_characters_of_a_key(checked, condition):
    assert checked(invariant(condition)) == 12


@pytest.mark.ci
def test_the_pairs_have_the_keys_that_the_adapter_gave(write, command, tmp_path):
    model = write(invariant('all(key != "1" for v in views for key, _ in v.data)'))
    path = tmp_path / "mine.py"
    text = path.read_text().replace("data: dict[str, str]", "data: dict[int, str]")
    path.write_text(text.replace('"db"', '"1"'))
    assert command("check", model, "--nodes=2", "--workers=1") == 12


@pytest.mark.release(readme=1, ci=2)
@pytest.mark.parametrize(
    ("declared", "key", "value", "is_missed"),
    [
        ("int", "1", 'dict(v.data).get("1")', True),
        ("int", '"1"', 'v.data.get("1")', True),
        ("int", "1", '"1" in v.data and v.id or None', True),
        ("int", "1", 'next((x for k, x in v.data.items() if k == "1"), None)', True),
        ("str", '"1"', "v.data.get(1)", True),
        ("int", "1", "v.data.get(1)", False),
        ("str", '"1"', 'dict(v.data).get("1")', False),
        ("int", "1", 'v.data.get("1") or v.data.get(1)', False),
    ],
)
def test_a_key_of_the_other_type_is_vacuous(write, tmp_path, declared, key, value, is_missed):
    model = write(invariant(f"len({{{value} for v in views}} - {{None}}) < 2"))
    path = tmp_path / "mine.py"
    text = path.read_text().replace("data: dict[str, str]", f"data: dict[{declared}, str]")
    path.write_text(text.replace('"db"', key))
    report = check(find(model).build({"nodes": 2}))
    assert report.verdict == ("vacuous" if is_missed else "violated")
    with (
        warnings.catch_warnings(record=True, action="error") as shown,
        pytest.raises(AssertionError),
    ):
        report.assert_holds()
    assert any("misses a key of View.data" in str(each.message) for each in shown) == is_missed


@pytest.mark.ci
def test_a_violation_of_only_the_present_form_is_reported_with_a_warning(checked, command):
    assert checked(invariant('all(set(v.data) <= {("db", str(v.id))} for v in views)')) == 12
    assert "it now gets the keys of View.data, not its pairs" in command.err


@pytest.mark.release(ci=1)
@pytest.mark.parametrize(
    ("condition", "exit_code"),
    [(ONE_VALUE, 12), ('all(set(v.data) <= {("db", str(v.id))} for v in views)', 0)],
)
def test_pairs_that_one_property_needs_are_given_to_all(checked, command, condition, exit_code):
    unpacking = invariant("all(value for v in views for _, value in v.data)", "unpacking")
    assert checked(invariant(condition), unpacking) == exit_code
    assert "all properties got View.data in the form of release 0.7.0" in command.out
    assert ("mine is violated with the present form" in command.err) == (exit_code == 0)


@pytest.mark.ci
def test_the_advice_can_be_followed_one_property_at_a_time(checked):
    unpacking = invariant("all(value for v in views for _, value in v.data)", "unpacking")
    updated = invariant("len({pair for v in views for pair in v.data.items()}) < 2")
    assert checked(updated, unpacking) == 12


HISTORY = """
@history(frozenset())
def written(seen, before, after):
    return seen.union(after.{field})

@invariant(folds=[written])
def mine(views, written):
    return {condition}
"""


@pytest.mark.release(ci=1)
@pytest.mark.parametrize(
    ("field", "condition", "exit_code", "is_named"),
    [
        ("data", "len(written) < 2", 0, True),
        ("data", "len(written) < 3", 0, False),
        ("counts", "all(count < 7 for _, count in written)", 12, False),
    ],
)
def test_a_history_is_compared_too(checked, command, field, condition, exit_code, is_named):
    assert checked(HISTORY.format(field=field, condition=condition)) == exit_code
    assert "written has another result" in command.err
    assert ("with the views of release 0.7.0" in command.out) == is_named


@pytest.mark.ci
def test_a_mapping_inside_a_history_is_compared_too(checked, command):
    latest = """
    @history(FrozenDict())
    def latest(seen, before, after):
        return seen | {after.id: after.data}

    @invariant(folds=[latest])
    def mine(views, latest):
        return len(frozenset().union(*latest.values())) < 2
    """
    assert checked(latest) == 0
    assert "mine is violated with the views" in command.out


@pytest.mark.ci
def test_a_step_property_keeps_its_unchanged_views(checked, command):
    step = """
    @step
    def mine(before, after):
        kept = [old for old, new in zip(before, after) if old is new]
        return len(kept) == 1 and all(value for v in after for _, value in v.data)
    """
    assert checked(step) == 0
    assert PAIRS in command.err


@pytest.mark.ci
def test_declared_fields_still_apply(checked, command):
    assert checked(invariant(ONE_VALUE, options='fields=["data"]')) == 0
    assert "mine is violated with the views" in command.out
    assert "did not speed up" not in command.out


@pytest.mark.ci
def test_a_hunt_warns_too(write, command):
    report = command.json("check", write(invariant(ONE_VALUE)), *HUNT, "--workers=1")
    assert report["exit_code"] == 0
    assert any("mine is violated with the views" in note for note in report["notes"])


def test_a_test_that_passes_shows_the_warning(write):
    report = check(find(write(invariant(ONE_VALUE))).build({"nodes": 2}))
    with pytest.warns(UserWarning, match=r"(?s)violated with the views.*step 2 \(n2 write\)"):
        report.assert_holds()
    with warnings.catch_warnings(record=True, action="error") as shown:
        report.assert_holds()
    assert "violated with the views" in str(shown[0].message)
    assert shown[0].filename == __file__


@pytest.mark.ci
def test_a_test_that_passes_names_a_property_that_gets_the_earlier_form(write):
    model = write(invariant("all(v.payload[1] != 255 for v in views)"))
    report = check(find(model).build({"nodes": 2}))
    with pytest.warns(UserWarning, match="reads View.payload as the text of a literal"):
        report.assert_holds()


@pytest.mark.parametrize(
    ("first", "second", "is_same"),
    [
        ("has {('a', 1), ('b', {2, 3})}", "has {('b', {3, 2}), ('a', 1)}", True),
        ("from committed to aborted", "from aborted to committed", False),
        ("has {('a', 'b')}", "has {('b', 'a')}", False),
        ("has a, b :-)", "has b, a :-)", False),
        ("has {a, b", "has {b, a", False),
    ],
)
def test_explanations_may_differ_only_in_the_order_of_sets(first, second, is_same):
    assert is_same_explanation(first, second) == is_same


RECOVERING = """
class Recovering(Replica):
    recovery = Recovery(periodic="write", goal=lambda views: {goal})
"""


@pytest.mark.release(ci=1)
@pytest.mark.parametrize(
    ("goal", "warning"),
    [
        ("all(value == v.id for v in views for _, value in v.data)", PAIRS),
        (ONE_VALUE, "recovers is violated with the views of release 0.7.0"),
    ],
)
def test_the_goal_of_a_recovery_is_compared_too(write, command, tmp_path, goal, warning):
    model = write(invariant("True")).replace(":Replica", ":Recovering")
    with (tmp_path / "mine.py").open("a") as file:
        file.write(RECOVERING.format(goal=goal))
    assert command("check", model, *HUNT, "--workers=1") == 0
    assert warning in command.err


def test_the_evidence_of_a_worker_reaches_the_main_process():
    sent = WorkerReport(0, [], "", [], Statistics(ambiguous={"mine"}), [])
    assert WorkerReport.decode(sent.encode().encode()).statistics.ambiguous == {"mine"}
