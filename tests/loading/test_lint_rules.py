"""What each rule of `lint` reports, on single expressions and on models with few methods."""

import ast
from functools import partial
from types import SimpleNamespace

import pytest
from attrs import asdict, evolve, frozen

from splitbrain import (
    Id,
    Outcome,
    Protocol,
    Send,
    bound,
    eventually,
    invariant,
    meet,
    request,
    shared,
    timeout,
    upon,
)
from splitbrain.loading import lint
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import handlers

#: It has no source that can be read.
GENERATED = eval("lambda self, s: True")


@frozen
class Node:
    id: Id
    term: int = 0


@frozen
class Lock:
    id: Id


@frozen
class Ping:
    pass


@frozen
class Pong:
    pass


@frozen
class Base(Protocol):
    max_term: int = bound(2)
    properties = ()

    def initial(self, id) -> Node:
        return Node(id)


def texts(rule, model):
    return [finding.text for finding in rule(model, handlers(model))]


def subjects(findings):
    """The first word of each finding."""
    return [finding.text.split()[0] for finding in findings]


@pytest.mark.parametrize(
    ("source", "is_refusal"),
    [
        ("if done: return ()", True),
        ("return () if done else outcome", True),
        ("return (outcome,) if done else other", False),
    ],
)
def test_only_an_empty_result_refuses_an_event(source, is_refusal):
    assert bool(lint._refusals(ast.parse(source))) == is_refusal


def test_only_direct_attributes_belong_to_a_variable():
    assert lint._attributes(ast.parse("s.log.last < self.max_term"), "s") == {"log"}


@pytest.mark.parametrize(
    ("value", "is_counter"),
    [("s.term + 1", True), ("s.term - 1", False), ("s.term", False), ("msg.term + 1", False)],
)
def test_a_counter_is_a_field_that_is_added_to(value, is_counter):
    assert bool(lint._counted(ast.parse(f"evolve(s, term={value})"))) == is_counter


@pytest.mark.parametrize(
    ("guard", "is_capped"),
    [("s.term < 3", True), ("s.term > 3", False), ("s.term < s.seen", False), ("term < 3", False)],
)
def test_a_cap_keeps_a_field_below_a_number(guard, is_capped):
    assert bool(lint._capped(ast.parse(guard))) == is_capped


class Bounded(Base):
    def is_young(self, s):
        return s.term < self.max_term

    is_generated = GENERATED

    @timeout(when=lambda self, s: self.is_young(s))
    def campaign(self, s):
        return Outcome(s)

    @timeout(when=is_young)
    def retry(self, s):
        return Outcome(s)

    @request(when=is_young)
    def write(self, s):
        return Outcome(s)

    @timeout(when=lambda self, s: self.is_generated(s))
    def poke(self, s):
        return Outcome(s)

    @timeout(when=GENERATED)
    def idle(self, s):
        return Outcome(s)


def test_a_bound_in_a_guard_is_reported_except_for_a_client_request():
    campaign, retry = sorted(texts(lint._bounds, Bounded))
    assert campaign.startswith("when stops campaign at the bound max_term")
    assert "write it as limit=lambda self, s: self.is_young(s)" in campaign
    assert retry.startswith("when stops retry at the bound max_term")
    assert retry.endswith("move it into the limit= of the decorator")


def test_a_limit_is_quoted_only_for_an_expression_beside_a_readable_limit():
    condition = ast.parse("s.term < 3", mode="eval").body
    handler = SimpleNamespace(kind="timeout", when=lambda s: s.term < 3, limit=None)
    assert lint._remedy(handler).endswith("of the decorator")
    handler.limit = GENERATED
    assert lint._remedy(handler, condition).endswith("of the decorator")


def test_no_limit_is_advised_if_even_an_optional_property_needs_whole_runs(monkeypatch):
    @eventually()
    def elects(views):
        """Some node leaves term 0."""
        return any(view.term for view in views)

    class Live(Bounded):
        properties = (elects,)

    monkeypatch.setattr(lint, "default_properties", lambda model: ())
    assert texts(lint._bounds, Live) == []


def test_a_changed_peer_must_be_returned():
    class Meeting(Base):
        @meet()
        def forgets(self, s, t):
            t = evolve(t, term=1)
            return Outcome(s)

        @meet()
        def returns(self, s, t):
            t = evolve(t, term=1)
            return Outcome(s, t=t)

        @meet()
        def reads(self, s, t):
            s = evolve(s, term=t.term)
            return Outcome(s)

        @meet(reply=lambda self, t: t.term)
        def asks(self, s, seen):
            seen += 1
            return Outcome(evolve(s, term=seen))

        @upon(Ping)
        def ping(self, s, msg, src):
            msg = Pong()
            return Outcome(s, Send(src, msg))

        generated = meet()(eval("lambda self, s, t: ()"))

    assert subjects(lint._forgotten(Meeting, handlers(Meeting))) == ["forgets"]


def test_a_component_must_be_taken_by_a_handler():
    class Locking(Base):
        @shared()
        def lock(self, id) -> Lock:
            return Lock(id)

    (text,) = texts(lint._untaken, Locking)
    assert text.startswith("no handler takes the component lock")


def test_an_unused_method_that_makes_an_outcome_lacks_a_decorator(monkeypatch):
    def names_used(cls):
        """A name that only the checker's own classes use does not count."""
        return {"forgotten"} if cls is Protocol else {"helper"}

    class Parent(Base):
        def hook(self, s):
            return s

    class Child(Parent):
        def forgotten(self, s):
            return Outcome(s)

        def hook(self, s):
            return Outcome(s)

        def helper(self, s):
            return Outcome(s)

        def describe(self, s):
            return str(s)

        @timeout()
        def tick(self, s):
            return self.helper(s)

        generated = GENERATED

    monkeypatch.setattr(lint, "names_used", names_used)
    assert subjects(lint._undecorated(Child)) == ["forgotten"]


def test_a_message_that_is_sent_needs_a_handler():
    class Pinging(Base):
        @upon(Ping)
        def ping(self, s, msg, src):
            answers = Send(src, Ping()), Send(src, message=Pong())
            return Outcome(max(s, Node(s.id)), answers)

    assert subjects(lint.unreceived(Pinging, handlers(Pinging))) == ["Pong"]


def test_a_handler_needs_a_node_with_its_role_if_the_roles_are_known():
    class Typed(Base):
        @timeout()
        def tick(self, s: Node):
            return Outcome(s)

        @timeout()
        def idle(self, s):
            return Outcome(s)

        @timeout()
        def expire(self, s: Lock):
            return Outcome(s)

    class Untyped(Typed):
        def initial(self, id):
            return Node(id)

    assert subjects(lint._without_role(Typed, handlers(Typed))) == ["expire"]
    assert texts(lint._without_role, Untyped) == []


def test_the_errors_that_would_end_a_check_are_reported(monkeypatch):
    monkeypatch.setattr(lint, "value_errors", lambda *_: ["in a value"])
    monkeypatch.setattr(lint, "function_errors", lambda *_: ["in a function"])
    assert [*lint.errors_in(Base, ())] == ["in a value", "in a function"]


@pytest.mark.parametrize("has_source", [True, False])
def test_a_property_that_is_not_listed_is_reported(monkeypatch, has_source):
    @invariant()
    def stays(views):
        """Every node stays in term 0."""
        return not any(view.term for view in views)

    prop = stays if has_source else evolve(stays, function=partial(stays.function))
    monkeypatch.setattr(lint, "unlisted", lambda model: {"stays": prop})
    assert subjects(lint._unlisted_properties(Base)) == ["stays"]


def test_a_property_of_a_derived_class_is_reported_at_the_list_of_properties(monkeypatch):
    class Derived(Property):
        pass

    @invariant()
    def stays(views):
        """Every node stays in term 0."""
        return not any(view.term for view in views)

    derived = Derived(**asdict(stays, recurse=False))
    monkeypatch.setattr(lint, "unlisted", lambda model: {"stays": derived})
    monkeypatch.setattr(lint, "finding_in", lambda model, attribute, *_: attribute)
    assert [*lint._unlisted_properties(Base)] == ["properties"]
