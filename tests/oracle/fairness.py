"""A naive oracle for liveness on networkx. It takes its steps from the naive interpreter.

A fair cycle is found by trying each set of strong conditions as "those that are never enabled": no
component is decomposed twice, as the engines do.
"""

from itertools import chain, combinations

import networkx as nx

from tests.oracle.interpreter import TooLargeError

MOST_STRONG = 7


class Liveness:
    """fairness: the `fairness=` of each rule by name. groups: (is strong, rule names, processes)."""

    def __init__(self, interpreter, fairness, groups, most):
        self.interpreter, self.fairness, self.groups = interpreter, fairness, groups
        self.graph, first = nx.MultiDiGraph(), interpreter.initial()
        self.start = interpreter.key(first)
        self.states, waiting = {self.start: first}, [self.start]
        self.enabled, self.held = {}, set()
        for key in waiting:
            self.graph.add_node(key)
            for conditions, after in self.steps(key, self.states[key]):
                if (target := interpreter.key(after)) not in self.states:
                    self.states[target] = after
                    waiting.append(target)
                self.graph.add_edge(key, target, conditions=conditions)
            if len(waiting) > most:
                raise TooLargeError

    def conditions(self, action):
        rule, other = action.rule, action.other
        mine = {
            (is_strong, at)
            for at, (is_strong, rules, processes) in enumerate(self.groups)
            if (rule in rules if rules else self.fairness[rule] != "none")
            and (processes is None or action.process in processes)
        }
        if mine or self.fairness[rule] == "none":
            return mine
        return {(self.fairness[rule] == "strong", rule, action.process, other)}

    def steps(self, key, state):
        """Each step that changes the state, with the conditions that it satisfies."""
        system = self.interpreter

        def changing(steps):
            return [step for step in steps if system.key(step[1]) != key]

        arrivals = changing(system.deliveries(state))
        reports = changing(system.suspicions(state, False))
        unlimited = changing(system.timers(state, limited=False))
        every = arrivals + reports + unlimited
        self.enabled[key] = {c for action, _ in every for c in self.conditions(action)}
        if hasattr(system.model, "within") and not system.model.within(state.letters):
            self.held.add(key)
            self.enabled[key] = None
            return
        limited = [step for step in changing(system.timers(state, limited=True)) if step[0].rule]
        waits = arrivals and system.scope["timing"] == "synchronous"
        if len(limited) < len(unlimited) and not waits:
            self.held.add(key)
        for action, after in changing(system.steps(state)):
            yield self.conditions(action) if action.rule else set(), after

    def verdict(self, kind, goal, cause=None):
        views = {key: self.interpreter.views(state) for key, state in self.states.items()}
        lacking = {key for key in views if not goal(views[key])}
        starts = {key for key in lacking if cause is None or cause(views[key])}
        if kind == "eventually":
            starts &= {self.start}
        graph = self.graph if kind == "eventually_always" else self.graph.subgraph(lacking)
        region = starts | {later for key in starts for later in nx.descendants(graph, key)}
        if self.has_fair_cycle({key for key in region if self.enabled[key] is not None}, lacking):
            return "violated"
        # A run that a limit ends in the goal may yet leave it, or meet a cause.
        if (region if kind == "eventually" else views.keys()) & self.held:
            return "undetermined"
        return "vacuous" if cause and not any(map(cause, views.values())) else "holds"

    def has_fair_cycle(self, region, lacking):
        strong = sorted({c for key in region for c in self.enabled[key] if c[0]}, key=repr)
        if len(strong) > MOST_STRONG:
            raise TooLargeError
        for absent in chain(*(combinations(strong, size) for size in range(len(strong) + 1))):
            graph = self.graph.subgraph(k for k in region if self.enabled[k].isdisjoint(absent))
            for component in nx.strongly_connected_components(graph):
                inner = graph.subgraph(component).edges(data="conditions")
                taken = set().union(*(conditions for _, _, conditions in inner))
                enabled = [self.enabled[key] for key in component]
                needed = set.intersection(*enabled) | {c for each in enabled for c in each if c[0]}
                if needed <= taken and component & lacking:
                    return True
        return False
