"""Each short form means the same as the long one."""

from dataclasses import replace

import pytest
from attrs import frozen

import splitbrain as sb
from splitbrain.errors import ModelError, UsageError
from splitbrain.spec.components import components
from splitbrain.spec.properties import bounds_of
from splitbrain.spec.protocol import handlers
from splitbrain.spec.signatures import check_signatures
from tests.support.gossip import Gossip, Hello, Peer


@pytest.mark.parametrize(
    "kind",
    [
        "invariant", "step", "at_rest", "reachable", "recoverable", "eventually", "infinitely_often",
        "eventually_always",
    ],
)  # fmt: skip
def test_a_bare_property(kind):
    @getattr(sb, kind)
    def fine(*views):
        return True

    assert (fine.name, fine.kind) == ("fine", kind)


@pytest.mark.parametrize("bare", [sb.timeout, sb.request, sb.poll, sb.meet, sb.shared, sb.bound])
def test_a_bare_method(bare):
    def declarations(decorator):
        @frozen
        class Model(sb.Protocol):
            @decorator
            def act(self, s): ...

        return handlers(Model), components(Model), [each.name for each in bounds_of(Model())]

    assert any(declarations(bare))
    assert declarations(bare) == declarations(bare())


def test_a_positional_guard_is_no_handler():
    class Model(sb.Protocol):
        def ready(self, s): ...

        @sb.timeout(ready)
        def act(self, s): ...

    assert [(h.name, h.when) for h in handlers(Model)] == [("act", Model.ready)]


def test_a_wrapper_cannot_hide_a_bare_handler():
    def wrapped(method):
        return lambda *arguments: method(*arguments)

    class Model(sb.Protocol):
        @wrapped
        @sb.timeout
        def act(self, s): ...

    with pytest.raises(ModelError, match="hides its handler"):
        handlers(Model)


def test_a_bare_upon_reads_the_annotation():
    class Model(sb.Protocol):
        @sb.upon
        def take(self, s, msg: Hello | Peer): ...

    assert [handler.message for handler in handlers(Model)] == [Hello, Peer]
    with pytest.raises(ModelError, match=r"write @upon\(Message\)"):
        sb.upon(lambda self, s, msg: ())


def test_functions_as_reply_and_select():
    # Protocol has a method of this name.
    def view(s):
        return s.id

    @frozen
    class Polling(Gossip):
        @sb.poll(reply=view, select=lambda self, s, peer, reply: Hello(reply))
        def ask(self, s, replies):
            return sb.Outcome(replace(s, heard=sb.FrozenDict(replies)))

    simulation = sb.Simulation(Polling(nodes=2))
    simulation.step(process="n1", handler=Polling.ask)
    assert simulation.local("n1").heard == {sb.Id("n", 2): Hello(sb.Id("n", 2))}


@frozen
class Stepwise(Gossip):
    def speak(self, s):
        yield sb.Outcome(s)
        yield sb.Outcome(replace(s, spoke=True))


def test_a_handler_may_not_yield():
    with pytest.raises(
        ModelError, match=r"shorthands.py:\d+: Stepwise.speak yields, but a handler"
    ):
        check_signatures(Stepwise)
    assert "is one atomic step" in sb.check(Stepwise()).report.exploration.failure.message


def test_a_property_is_not_taken_for_another_of_its_name():
    @sb.invariant
    def truthful(peers):
        return False

    with pytest.raises(UsageError, match="truthful is not a property of the model"):
        sb.check(Gossip(), properties=[truthful])


def test_lists_and_functions_as_arguments():
    assert sb.Environment(cuts=["one-way"]) == sb.Environment(cuts=("one-way",))
    by_method = sb.Recovery(periodic=[Gossip.speak], election=Gossip.speak, write=Gossip.hear)
    assert by_method == sb.Recovery(periodic="speak", election="speak", write="hear")
    assert sb.invariant(about=lambda views: False)(lambda views: True).about.kind == "reachable"


def test_an_outcome_keeps_the_messages_that_its_lists_had():
    n1, n2 = sb.ids("n", 2)
    batch = [Hello(n1)]
    inner = [sb.to([n2], batch)]
    outcome = sb.Outcome(Peer(n1), [inner])
    batch.append(Hello(n2))
    inner.clear()
    assert outcome.sends == (sb.Send(n2, Hello(n1)),)


def test_a_handler_may_not_return_the_generator_of_a_helper():
    def get_and_put(s):
        yield sb.Outcome(s)
        yield sb.Outcome(replace(s, spoke=True))

    @frozen
    class Delegating(Gossip):
        def speak(self, s):
            return get_and_put(s)

    failure = sb.check(Delegating(nodes=2)).report.exploration.failure
    assert "returns the generator get_and_put, but a handler is one atomic step" in failure.message


def test_each_poll_keeps_its_own_reply_function():
    class Other:
        def speak(self):
            return "other"

    def asking(reply):
        @sb.poll(reply=reply)
        def ask(self, s, replies): ...

        return ask

    class Model(Gossip):
        first = asking(lambda s: 1)
        second = asking(lambda s: 2)
        third = asking(Other.speak)

    replies = [getattr(Model(), h.reply)(None) for h in handlers(Model) if h.kind == "poll"]
    assert replies == [1, 2, "other"]


def test_an_unrelated_method_of_the_same_name_does_not_replace_the_given_reply():
    def answer(self, s):
        return 1

    class Hiding(sb.Protocol):
        @sb.poll(reply=answer)
        def ask(self, s, replies):
            return ()

    Hiding.answer = lambda self, s: 2
    [handler] = handlers(Hiding)
    assert getattr(Hiding(), handler.reply)(None) == 1
