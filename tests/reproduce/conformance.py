"""Conformance testing: apply random faults to real servers, and compare them with the model."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from random import Random
from time import sleep
from typing import Any

from attrs import field, frozen

from splitbrain.checks.plan import requested_environment
from splitbrain.loading.registry import find_installed
from splitbrain.reproduce.cluster import Cluster
from splitbrain.reproduce.driver import BASE_KEY, Driver
from splitbrain.reproduce.sandbox import Emit, run_isolated
from splitbrain.reproduce.script import FAULTS, REPAIRS, key_of, project
from splitbrain.reproduce.servers import attach, driver_for, locate
from splitbrain.reproduce.waiting import within
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.system import System
from tests.reproduce.prediction import Input, Observation, Prediction


@frozen
class Comparison:
    """The servers' observed behaviour after an input, and the behaviour that the model allows."""

    input: Input
    observed: Observation
    allowed: list[Observation]

    def __str__(self) -> str:
        return f"{self.input}: observed {self.observed}, allowed {self.allowed}"


@frozen
class Conformance:
    """One schedule, up to its first unexplained outcome."""

    server: str
    comparisons: list[Comparison]
    files: Mapping[str, bytes] = field(repr=False)

    @property
    def explained(self) -> bool:
        """Whether the model allows every observation."""
        return all(step.observed in step.allowed for step in self.comparisons)

    def __str__(self) -> str:
        return "\n".join(map(str, (self.server, *self.comparisons)))


def conform(
    model: str, parameters: Mapping[str, Any], world: Mapping[str, Any], seed: int
) -> Conformance:
    """Spend the fault budget of `world` in a random order, writing to each leader before each input.

    The parameters must exclude premature timeouts, and allow enough terms for every failover.
    """
    found = find_installed(model)
    protocol = found.build(parameters)
    driver, environment = driver_for(found, protocol), requested_environment(protocol, world)
    return run_isolated(partial(_run, driver, locate(driver.server), environment, seed))


def _run(
    driver: Driver[Any], program: str, environment: Environment, seed: int, emit: Emit
) -> Conformance:
    server = attach(driver, program)
    trial = _Trial(driver, System(driver.model, environment), Random(seed))
    input: Input | None = Input("start")
    while input and trial.compare(input):
        trial.write()
        input = trial.inject()
    return Conformance(server, trial.comparisons, driver.hosts.files())


class _Trial:
    def __init__(self, driver: Driver[Any], system: System, random: Random) -> None:
        self.driver, self.random = driver, random
        self.cluster = Cluster(driver)
        self.comparisons: list[Comparison] = []
        initial = project(driver, next(system.initial_states()))
        leader = next((node for node in initial if initial[node].leads), None)
        self.cluster.form(leader)
        for node in driver.nodes() if driver.starts_on_demand and not leader else ():
            driver.start(node)
        client, keys = self.cluster.client, driver.start_writers()
        client.acknowledged += keys
        self.observed: Callable[[], Iterable[str]] = client.running if keys else client.writers
        self.prediction = Prediction(system, driver, leaderless=bool(keys))

    def compare(self, input: Input) -> bool:
        """Wait for an observation that is allowed and stable; return whether there was one."""
        client, stores = self.cluster.client, self.driver.stores
        keys = [key for key in client.acknowledged if key != BASE_KEY]
        allowed, seen = self.prediction.allowed(keys), []

        def explained() -> bool:
            for _ in range(2):
                sleep(1)
                seen.append({n: [key for key in keys if stores(n, key)] for n in self.observed()})
            return seen[-1] == seen[-2] and seen[-1] in allowed

        within(self.driver.patience, explained)
        self.comparisons.append(Comparison(input, seen[-1], allowed))
        self.prediction.narrow(seen[-1], keys)
        return seen[-1] in allowed

    def write(self) -> None:
        for node in self.comparisons[-1].observed:
            key, input = f"{key_of(len(self.comparisons))}{node}", Input("write", node)
            if self.prediction.can_track(input):
                self.cluster.client.write(node, key)
                self.prediction.apply(input, key)
        sleep(2)

    def inject(self) -> Input | None:
        """Apply a fault or repair. Kinds are equally likely; half the draws prefer a leader."""
        inputs = [input for input in self.prediction.inputs() if input.kind in FAULTS + REPAIRS]
        if not inputs:
            return None
        kind = self.random.choice(sorted({input.kind for input in inputs}))
        inputs = [input for input in inputs if input.kind == kind]
        aimed = [input for input in inputs if input.node in self.comparisons[-1].observed]
        input = self.random.choice(self.random.choice([inputs, aimed or inputs]))
        # A server that has got SIGTERM exits, so there is nothing to compare before its stop.
        steps = [input, Input("stop", input.node)] if kind == "terminate" else [input]
        for step in steps:
            self.prediction.apply(step)
            self.cluster.inject(step.kind, step.node, frozenset(step.links))
        sleep(self.driver.quiescence(steps[-1].kind))
        return steps[-1]
