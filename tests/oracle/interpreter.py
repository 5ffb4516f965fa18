"""A naive interpreter of the documented semantics: the oracle for both engines.

It has no interning, memoisation or reductions, and shares no code with them. Every message keeps its
sender, every drop is a step, and an event that changes nothing is a step too. It covers messages,
timeouts, requests, polls, meetings, failure detectors, bounds, assumptions, histories, all three
networks, both timings, and crashes, restarts, lost disks, pauses, partitions, rollouts, drops,
duplicates, lossy links and the modes of crashes. It omits shared components, write-back storage and
recoverability.

A model lists its handlers in `rules`, so that not even the decorators are trusted.
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import fields, is_dataclass, replace
from enum import Enum
from functools import cache
from itertools import combinations, permutations, product
from math import inf
from types import SimpleNamespace
from typing import Any, NamedTuple

import attrs


def evolve(record, **changes):
    return (replace if is_dataclass(record) else attrs.evolve)(record, **changes)


@cache
def typed_content(cls):
    """The function that applies `typed` to the parts of an instance."""
    if is_dataclass(cls):
        return typed_fields(fields(cls))
    if issubclass(cls, Mapping):
        return lambda value: frozenset(map(typed, value.items()))
    if attrs.has(cls):
        return typed_fields(attrs.fields(cls))
    if issubclass(cls, tuple) and not issubclass(cls, Enum):
        return lambda value: tuple(map(typed, value))
    if issubclass(cls, frozenset):
        return lambda value: frozenset(map(typed, value))
    return lambda value: value


def typed_fields(declared):
    return lambda value: tuple([typed(getattr(value, field.name)) for field in declared])


def typed(value):
    """A hashable image of a value that records the class of every part."""
    return type(value), typed_content(type(value))(value)


class Letter(NamedTuple):
    src: Any
    dst: Any
    message: Any


class Action(NamedTuple):
    kind: str
    name: str
    process: Any = None
    message: Any = None
    #: For fairness: the rule, unless the step is a fault or request, and the sender or subject.
    rule: str = ""
    other: Any = None


class Claim(NamedTuple):
    """A property. takes: the names of its arguments after the views: seen, messages, world, action."""

    name: str
    kind: str
    function: Any
    takes: tuple = ()
    over: str = "cluster"


class State(NamedTuple):
    nodes: dict
    budget: dict
    seen: Any
    letters: tuple = ()
    down: frozenset = frozenset()
    paused: frozenset = frozenset()
    cut: frozenset = frozenset()
    #: The processes that a rollout has yet to stop, and the next step and name of its current one.
    unrolled: frozenset = frozenset()
    rolling: tuple = ()
    #: Whether a detector without a declared link has turned out to listen for heartbeats.
    listens: bool = False
    #: The crashed processes that have turned out never to return.
    gone: frozenset = frozenset()

    def spend(self, fault, count=1):
        return self._replace(budget=self.budget | {fault: self.budget[fault] - count})

    def crashed(self):
        return {id for id in self.down if self.rolling != ("restart", id)}

    def lasting(self):
        """The crashed processes that no cycle restarts."""
        return (
            self.gone
            if self.budget["crashes"] == self.budget["restarts"] == inf
            else self.crashed()
        )

    def gone_with(self, id):
        return self.gone | {id} if self.budget["restarts"] else self.gone

    def running(self):
        return [id for id in self.nodes if id not in self.down | self.paused]

    def peers(self, id, link=None):
        heard = [peer for peer in self.running() if peer != id and (peer, id) not in self.cut]
        return [peer for peer in heard if link == "incoming" or (id, peer) not in self.cut]


#: The verdict on a claim that is false where only a bound ends the runs. What lies beyond decides it.
BEYOND_BOUNDS = "beyond the bounds"


class TooLargeError(Exception):
    pass


class Interpreter:
    def __init__(self, model, scope, fold=None):
        """scope: network, timing, detector and budgets by name. fold: the update of a history."""
        self.model, self.scope, self.fold = model, scope, fold

    def key(self, state):
        if self.scope["network"] == "fifo":
            letters = typed(tuple(sorted(state.letters, key=lambda letter: letter[:2])))
        else:
            letters = frozenset(Counter(map(typed, state.letters)).items())
        content = typed((*state.nodes.values(), state.seen))
        return content, letters, *state.budget.values(), *state[4:]

    def view(self, state, id):
        view = self.model.view(state.nodes[id])
        return evolve(view, up=False) if id in state.down and hasattr(view, "up") else view

    def views(self, state):
        return tuple(self.view(state, id) for id in state.nodes)

    def initial(self):
        nodes = {id: self.model.initial(id) for id in self.model.processes()}
        scope = {name: inf if value == "unlimited" else value for name, value in self.scope.items()}
        state = State(
            nodes, {k: v for k, v in scope.items() if not isinstance(v, str | tuple)}, None
        )
        for view in self.views(state) if self.fold else ():
            state = state._replace(seen=self.fold(state.seen, None, view))
        return state

    def rules(self, kind):
        return [rule for rule in self.model.rules if rule.kind == kind]

    def run(self, state, rule, id, *event):
        """The states after each outcome of a handler."""
        outcomes = getattr(self.model, rule.name)(state.nodes[id], *event)
        for outcome in outcomes if isinstance(outcomes, tuple) else (outcomes,):
            letters = state.letters
            for send in outcome.sends:
                letter = Letter(id, send.dst, send.message)
                if self.scope["network"] != "set" or typed(letter) not in map(typed, letters):
                    letters += (letter,)
            changed = {id: outcome.state} | {other.id: other for _, other in outcome.others}
            yield state._replace(nodes=state.nodes | changed, letters=letters)

    def heads(self, state):
        """Each message that may arrive next, with those before and after it."""
        for at, letter in enumerate(state.letters):
            earlier, later = state.letters[:at], state.letters[at + 1 :]
            if self.scope["network"] != "fifo" or all(e[:2] != letter[:2] for e in earlier):
                yield earlier, letter, later

    def deliveries(self, state):
        for earlier, (src, dst, message), later in self.heads(state):
            if dst in state.running() and (src, dst) not in state.cut:
                stays = self.scope["network"] == "set"
                taken = state if stays else state._replace(letters=earlier + later)
                (rule,) = (r for r in self.rules("deliver") if r.message is type(message))
                for after in self.run(taken, rule, dst, message, *([src] if rule.sender else [])):
                    yield (
                        Action("deliver", type(message).__name__, dst, message, rule.name, src),
                        after,
                    )

    def last_copies(self, state):
        if (self.scope.get("crash_mode"), self.scope["network"]) != ("fading", "set"):
            return
        for earlier, letter, later in self.heads(state):
            # Alone in the network, it shows by any further letter that its handler has sent.
            for action, after in self.deliveries(state._replace(letters=(letter,))):
                letters = {typed(e): e for e in earlier + later + after.letters[1:]}
                yield action, after._replace(letters=tuple(letters.values()))

    def timers(self, state, limited):
        for kind, id in product(("timeout", "poll", "meet"), state.running()):
            for rule in self.rules(kind):
                node = state.nodes[id]
                if rule.when(node) and (not limited or rule.limit(self.model, node)):
                    if kind == "meet" and not rule.link:
                        yield from self.unanswered(state, rule, id)
                    for start, event in self.timer_events(state, rule, id, limited):
                        replies = self.replies(state, id, rule.link) if kind == "poll" else ()
                        is_lossy = kind == "poll" and len(event[0]) < len(replies)
                        for after in self.run(start, rule, id, *event):
                            yield (
                                Action(kind, rule.name, id, rule="" if is_lossy else rule.name),
                                after,
                            )

    def unanswered(self, state, rule, id):
        for peer in state.running():
            if (peer, id) in state.cut and (id, peer) not in state.cut:
                for after in self.run(state, rule, id, state.nodes[peer]):
                    changed = state._replace(nodes=state.nodes | {peer: after.nodes[peer]})
                    yield Action("meet", f"{rule.name}_unanswered", id, rule=rule.name), changed

    def timer_events(self, state, rule, id, lossy):
        if rule.kind == "timeout":
            yield state, ()
        elif rule.kind == "meet":
            yield from ((state, (state.nodes[peer],)) for peer in state.peers(id))
        else:
            replies = self.replies(state, id, rule.link)
            for lost in range(1 + min(len(replies), state.budget["drops"] if lossy else 0)):
                for heard in combinations(replies, len(replies) - lost):
                    yield state.spend("drops", lost), (dict(heard),)

    def replies(self, state, id, link):
        replies = [(peer, self.model.reply(state.nodes[peer])) for peer in state.peers(id, link)]
        return [reply for reply in replies if reply[1] is not None]

    def suspicions(self, state, false):
        if self.scope["detector"] == "none" or (false and not state.budget["suspicions"]):
            return
        for rule, id, peer in product(self.rules("suspect"), state.running(), state.nodes):
            link = "incoming" if state.listens else rule.link
            if peer != id and (peer in state.peers(id, link)) == false:
                for after in self.run(state.spend("suspicions", false), rule, id, peer):
                    yield (
                        Action("suspect", "suspect", id, None, "" if false else rule.name, peer),
                        after,
                    )

    def requests(self, state):
        for rule, id in product(self.rules("request"), state.running()):
            if state.budget["requests"]:
                for after in self.run(state.spend("requests"), rule, id):
                    yield Action("request", rule.name, id), after

    def faults(self, state):
        """Each fault as (kind, process, the budget that it spends, changes), whatever is left."""
        for id, node in state.nodes.items():
            fresh, awake = self.model.initial(id), state.paused - {id}
            if id in state.down:
                if state.rolling == ("restart", id):
                    gate = ("ready", id) if self.scope.get("gate") == "rejoined" else ()
                    yield "restart", id, None, {"down": state.down - {id}, "rolling": gate}
                elif id not in state.gone:
                    yield "restart", id, "restarts", {"down": state.down - {id}}
                if state.budget["restarts"] or state.rolling == ("restart", id):
                    yield "disk-lost", id, "lost_disks", {"nodes": state.nodes | {id: fresh}}
                continue
            nodes = state.nodes | {id: evolve(fresh, disk=node.disk)}
            stopped = {"nodes": nodes, "down": state.down | {id}, "paused": awake}
            if state.rolling == ("stop", id):
                stopped["rolling"] = "restart", id
                yield "stop", id, None, stopped
            elif not self.rules("terminate") and (begun := self.turn_of(state, id)):
                changes = {"budget": begun.budget, "unrolled": begun.unrolled}
                yield "stop", id, None, stopped | changes | {"rolling": ("restart", id)}
            yield "crash", id, "crashes", stopped
            if id in state.paused:
                yield "resume", id, None, {"paused": awake}
            else:
                yield "pause", id, "pauses", {"paused": state.paused | {id}}
        for earlier, letter, later in self.heads(state):
            yield "drop", None, "drops", {"letters": earlier + later}
            yield "duplicate", None, "duplicates", {"letters": (*earlier, letter, letter, *later)}
            if self.may_lose(state, letter.src, letter.dst):
                if self.scope["network"] == "fifo" and self.scope["detector"] != "none":
                    later = tuple(other for other in later if other[:2] != letter[:2])
                yield "message-lost", None, None, {"letters": earlier + later}
            elif self.scope.get("crash_mode") == "abrupt" and letter.src in state.crashed():
                changes = {"letters": earlier + later}
                if self.scope["network"] != "bag":
                    changes["letters"] = tuple(e for e in state.letters if e[:2] != letter[:2])
                if self.scope.get("links") == "reliable":
                    changes["gone"] = state.gone_with(letter.src)
                yield "message-lost", None, None, changes
        for cut in self.cuts(list(state.nodes)):
            if not cut <= state.cut:
                yield "cut", None, "partitions", {"cut": state.cut | cut}
        heal = self.scope.get("heal", "any")
        if state.cut and (heal == "any" or (heal == "at-rest" and self.quiescent(state))):
            yield "heal", None, None, {"cut": frozenset()}
        is_open = self.scope["detector"] != "none" and not self.rules("suspect")[0].link
        if is_open and not state.listens and {pair[::-1] for pair in state.cut} != state.cut:
            yield "heartbeats", None, None, {"listens": True}

    def may_lose(self, state, src, dst):
        """A lossy link is out of service, and no report about that would change one of its ends."""
        abrupt = state.crashed() if self.scope.get("crash_mode") == "abrupt" else ()
        if dst in abrupt and self.scope.get("links") != "reliable":
            return True
        if self.scope.get("links") != "lossy" or not (dst in state.down or (src, dst) in state.cut):
            return False
        if src in abrupt:
            return True
        for id, peer in ((src, dst), (dst, src)):
            resumed = state._replace(paused=state.paused - {id})
            for action, after in self.suspicions(resumed, False):
                is_news = typed(after.nodes[id]) != typed(state.nodes[id])
                if is_news and (action.process, action.other) == (id, peer):
                    return False
        return True

    def cuts(self, ids):
        pairs = list(permutations(ids, 2))
        sides = [side for size in range(1, len(ids)) for side in combinations(ids, size)]
        shapes = {
            "symmetric": [{(a, b) for a, b in pairs if (a in s) != (b in s)} for s in sides],
            "one-way": [{pair} for pair in pairs],
            "into": [{(a, b) for a, b in pairs if b == id} for id in ids],
            "out-of": [{(a, b) for a, b in pairs if a == id} for id in ids],
            "star": [{pair for pair in pairs if id not in pair} for id in ids],
        }
        return [cut for shape in self.scope.get("cuts", ["symmetric"]) for cut in shapes[shape]]

    def turn_of(self, state, id):
        """The state in which a rollout has chosen this process; None if it cannot."""
        if not state.unrolled and state.budget.get("rollouts"):
            state = state.spend("rollouts")._replace(unrolled=frozenset(state.nodes))
        if state.rolling or id not in state.unrolled or id not in state.running():
            return None
        return state._replace(unrolled=state.unrolled - {id}, rolling=("stop", id))

    def rollout_handlers(self, state):
        for rule, id in product(self.rules("terminate"), state.nodes):
            if begun := self.turn_of(state, id):
                yield from ((Action(*[rule.kind] * 2, id), s) for s in self.run(begun, rule, id))
        for rule, id in product(self.rules("ready"), state.running()):
            if state.rolling == ("ready", id):
                for after in self.run(state._replace(rolling=()), rule, id):
                    yield Action("ready", "ready", id), after

    def changes(self, state, steps):
        key = self.key(state)
        return any(self.key(after) != key for _, after in steps)

    def steps(self, state):
        steps = list(self.deliveries(state))
        if self.scope["timing"] == "asynchronous" or not self.changes(state, steps):
            steps += self.timers(state, limited=True)
        steps += [*self.suspicions(state, False), *self.suspicions(state, True)]
        steps += [*self.requests(state), *self.rollout_handlers(state), *self.last_copies(state)]
        for kind, id, budget, changes in self.faults(state):
            if budget is None or state.budget[budget]:
                spent = state.spend(budget) if budget else state
                steps.append((Action(kind, kind, id), spent._replace(**changes)))
        if hasattr(self.model, "assumed"):
            steps = [step for step in steps if self.is_allowed(state, *step)]
        return [(action, self.observed(state, action, after)) for action, after in steps]

    def is_allowed(self, before, action, after):
        """A step of the cluster itself has a rule."""
        is_repair = action.kind in ("restart", "resume", "heal", "ready", "heartbeats")
        if action.rule or is_repair or action.kind in ("request", "message-lost"):
            return True
        return self.is_assumed(before) and self.is_assumed(after)

    def is_assumed(self, state):
        world = SimpleNamespace(down=state.down, paused=state.paused, cut=state.cut)
        known = {"views": self.views(state), "messages": state.letters, "world": world}
        return self.model.assumed(*map(known.get, self.model.assumed_takes))

    def observed(self, before, action, after):
        """Update the history for each view that changed, the acting process first."""
        for id in sorted(after.nodes, key=lambda id: id != action.process) if self.fold else ():
            old, new = self.view(before, id), self.view(after, id)
            if typed(old) != typed(new):
                after = after._replace(seen=self.fold(after.seen, old, new))
        return after

    def quiescent(self, state):
        steps = self.deliveries(state), self.timers(state, False), self.suspicions(state, False)
        passing = state.paused or state.rolling[:1] == ("stop",)
        return not passing and not any(self.changes(state, each) for each in steps)

    def value(self, claim, state, action=None, after=None):
        world = SimpleNamespace(down=state.down, paused=state.paused, cut=state.cut)
        known = {"seen": state.seen, "messages": state.letters, "world": world, "action": action}
        views = self.views(state)
        if claim.kind == "step":
            ends = views, self.views(after)
            cases = zip(*ends, strict=True) if claim.over == "process" else [ends]
            if set(claim.takes) <= {"seen"}:
                cases = [(old, new) for old, new in cases if typed(old) != typed(new)]
        elif claim.over == "cluster":
            cases = [(views,)]
        else:
            cases = permutations(views, 2 if claim.over == "pair" else 1)
        quantifier = any if claim.kind == "reachable" else all
        return quantifier(claim.function(*case, *map(known.get, claim.takes)) for case in cases)

    def is_held(self, state):
        """Whether a bound holds a step back."""
        timers = [rule for kind in ("timeout", "poll", "meet") for rule in self.rules(kind)]
        nodes = [state.nodes[id] for id in state.running()]
        if any(r.when(s) and not r.limit(self.model, s) for r, s in product(timers, nodes)):
            return True
        return hasattr(self.model, "within") and not self.model.within(state.letters)

    def future(self, start):
        """The states to which the cluster's own steps lead, or None if one of them is paused."""
        states = [start]
        known = {self.key(start)}
        for state in states:
            if state.paused or state.rolling[:1] == ("stop",):
                return None
            within = not hasattr(self.model, "within") or self.model.within(state.letters)
            for action, after in self.steps(state) if within else ():
                if action.rule and after.gone == state.gone and self.key(after) not in known:
                    known.add(self.key(after))
                    states.append(after)
        return states

    def stays_false(self, claim, start):
        """Whether the cluster's own steps never make it true, and no bound or pause holds one back."""
        states = not self.value(claim, start) and self.future(start)
        return states and not any(self.is_held(s) or self.value(claim, s) for s in states)

    def unsettled_verdict(self, claim, states, *, rests):
        """That of a claim which no run violates, but which may be false in runs that never settle."""
        futures = {self.key(s): self.future(s) for s in states if not self.value(claim, s)}
        futures = {key: future for key, future in futures.items() if future}
        endless = [
            future
            for future in futures.values()
            if not any(self.quiescent(s) and not self.is_held(s) for s in future)
        ]
        for future in endless if rests else ():
            later = (self.future(state) for state in future)
            if not any(map(self.is_held, future)) and all(
                any(self.key(state) in futures for state in each) for each in later
            ):
                return "undetermined"
        if any(self.is_held(state) for future in endless for state in future):
            return BEYOND_BOUNDS
        return None

    def check(self, claims, most):
        """Map each claim to its verdict and the length of its shortest trace, if it has one.

        A run that never settles is measured up to the state from which its claim stays false. A claim
        that such runs leave open has the verdict of its quiescent states instead of a length.
        """
        level, depth, decided, rests = [self.initial()], 0, {}, False
        visited = {self.key(level[0])}
        levels = []
        while level:
            levels.append(level)
            following = []
            for state in level:
                quiet = any(c.kind == "at_rest" for c in claims) and self.quiescent(state)
                rests |= quiet
                within = not hasattr(self.model, "within") or self.model.within(state.letters)
                steps = self.steps(state) if within else []
                for claim in (claim for claim in claims if claim.name not in decided):
                    if claim.kind == "step":
                        if not all(self.value(claim, state, *step) for step in steps):
                            decided[claim.name] = "violated", depth + 1
                    elif claim.kind == "reachable":
                        if self.value(claim, state):
                            decided[claim.name] = "holds", depth
                    elif (claim.kind == "invariant" or quiet) and not self.value(claim, state):
                        decided[claim.name] = "violated", depth
                for _, after in steps:
                    if (key := self.key(after)) not in visited:
                        visited.add(key)
                        following.append(after)
                if len(decided) == len(claims):
                    return decided
                if len(visited) > most:
                    raise TooLargeError
            level, depth = following, depth + 1
        for claim in (c for c in claims if c.kind == "at_rest" and c.name not in decided):
            for depth, level in enumerate(levels):
                if any(self.stays_false(claim, state) for state in level):
                    decided[claim.name] = "violated", depth
                    break
            else:
                states = [state for level in levels for state in level]
                if verdict := self.unsettled_verdict(claim, states, rests=rests):
                    decided[claim.name] = verdict, "holds" if rests else "vacuous"
        vacuous = {"reachable"} if rests else {"reachable", "at_rest"}
        return {
            c.name: ("vacuous" if c.kind in vacuous else "holds", None) for c in claims
        } | decided
