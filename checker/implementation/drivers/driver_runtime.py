"""Runs the nodes of a `Subprocess` adapter, all in one driver process."""

import json
import marshal
import os
import shlex
from collections.abc import Sequence
from typing import Any

from splitbrain.errors import CallError, ModelError, SplitbrainError, UnsoundError
from splitbrain.implementation.caches import BoundedCache
from splitbrain.implementation.cluster import ClusterSetup
from splitbrain.implementation.declarations import Declarations
from splitbrain.implementation.drivers.builds import build_seconds, ensure_built
from splitbrain.implementation.drivers.driver import (
    PLANS_VERSION,
    Driver,
    DriverError,
    ExitError,
    HangError,
)
from splitbrain.implementation.drivers.replies import Reply, ReplyDecoder, ReportedPanicError
from splitbrain.implementation.locations import member_folder
from splitbrain.implementation.log_capture import LogBuffer
from splitbrain.implementation.node import CodeNode, Input, InputHistory, Observation, PanicError
from splitbrain.implementation.runtime import Runtime
from splitbrain.search.hunt.sampling.sampled_walk import MIN_PLAN_TIMEOUT_SECONDS
from splitbrain.semantics.watchdog import calls_model
from splitbrain.spec.stored_values import stored_value
from splitbrain.spec.values import Id

#: How much of an invalid reply an error quotes.
QUOTED_REPLY_CHARACTERS = 500
#: A driver replies after the first step that ends this long after the request.
PLAN_PAUSE_SECONDS = 0.1


class _MissingKeyError(UnsoundError, ModelError):
    """As a ModelError, it passes through the call of a handler unchanged."""


class DriverNode:
    """The checker's record of a node. The driver can rebuild the real one from its history."""

    def __init__(
        self,
        runtime: DriverRuntime,
        setup: ClusterSetup,
        id: Id,
        needs_key: bool,
        may_stay_alive: bool,
    ) -> None:
        self._runtime = runtime
        self.setup = setup
        self.id = id
        self.needs_key = needs_key
        self.may_stay_alive = may_stay_alive
        self.history: list[Input] = []

    def run(self, inputs: Sequence[Input]) -> Observation:
        self.history += inputs
        return self._runtime.observe(self, inputs)

    def run_logged(self, input: Input, log: LogBuffer) -> Observation:
        if self.history and not self._runtime.is_alive(self):
            # The driver will repeat the history, and with it the log. Timestamps may differ, so
            # those lines are counted instead of compared.
            repeated = LogBuffer()
            self._runtime.observe(self, (), repeated)
            if not self._runtime.is_alive(self):
                log.lines_to_skip = repeated.line_count
        self.history.append(input)
        return self._runtime.observe(self, (input,), log)


class DriverRuntime(Runtime):
    """Starts the driver on first use, and again after it has ended."""

    #: False if the nodes cannot share a process.
    can_use_plans = True
    key_advice = (
        "The driver's `key` must cover all state of the node and its disk, and `disk` all that"
        " survives a crash. A request without `continue` must begin with an empty disk."
    )

    def __init__(self, declarations: Declarations, varies_draws: bool) -> None:
        super().__init__(declarations, varies_draws)
        if varies_draws:
            self.key_advice += " In the run of a hunt, both must cover the random generator too."
        self._adapter = declarations.adapter
        self._command = [os.fspath(word) for word in self._adapter.command]
        self._folder = member_folder(self._adapter, "command")
        self.decoder = ReplyDecoder(declarations)
        self._headers = BoundedCache[str]()
        self._driver: Driver | None = None
        #: The nodes that the driver keeps alive: at most one for each id.
        self._alive: dict[Id, DriverNode] = {}

    def node(
        self, setup: ClusterSetup, id: Id, *, needs_key: bool = True, may_stay_alive: bool = False
    ) -> CodeNode:
        return DriverNode(self, setup, id, needs_key, may_stay_alive)

    def prepare(self, since: float) -> float:
        ensure_built(self._adapter, self.declarations.location)
        return build_seconds(self._adapter, since)

    def call_adapter(
        self, setup: ClusterSetup, id: Id, history: InputHistory, observation: Observation
    ) -> None:
        self.decoder.evaluate_guards(setup, id, observation)

    def missing_key_error(self) -> SplitbrainError:
        self.close()
        return _MissingKeyError(
            f"{self.declarations.location}: the driver's reply lacks `key`, so an exhaustive search"
            " cannot recognise a state that it has visited: use check --search hunt or"
            " --search random, or add the key"
        )

    def nondeterminism_advice(self, setup: ClusterSetup, id: Id, history: InputHistory) -> str:
        return (
            "The reply must depend only on the request: look for a clock, random numbers, an address"
            " or the order of a map in it. Add `state` to the reply to see where two keys differ."
        )

    def exported_input(self, input: Input) -> dict[str, Any]:
        return dict(json.loads(input.json_text))

    def exported_view(self, observation: Observation) -> Any:
        return marshal.loads(observation.reported_view)

    def request_text(self, setup: ClusterSetup, id: Id, history: Sequence[Input]) -> str:
        return f"\n  request: {self._request(setup, id, history)}"

    def close(self) -> None:
        if self._driver:
            self._driver.close()
        self._driver = None
        self._alive.clear()

    def is_alive(self, node: DriverNode) -> bool:
        """Whether the next request for a node needs only its new inputs."""
        return self._alive.get(node.id) is node and node.may_stay_alive

    def observe(
        self, node: DriverNode, new_inputs: Sequence[Input], log: LogBuffer | None = None
    ) -> Observation:
        """A node after its history, which ends with the new inputs. Raises CallError."""
        try:
            reply = self._decode(node, self._exchange(node, new_inputs, log))
        except ReportedPanicError as panic:
            raise self._panic_error(str(panic), self._request_of(node)) from None
        except DriverError as error:
            failure = self._driver_failure(error, self._request_of(node))
            self.close()
            raise failure from error
        except BaseException:
            # The reply to an interrupted request would be taken for that of the next.
            self.close()
            raise
        self.has_plans = self.can_use_plans and reply.plans == PLANS_VERSION
        if reply.continues:
            self._alive[node.id] = node
        return self.decoder.apply_guards(node.setup, node.id, reply.observation)

    @calls_model
    def exchange_plan(self, line: bytes) -> bytes:
        """The reply to a line of a plan. Raises CallError, after which the driver must be closed."""
        # The driver discards these nodes.
        self._alive.clear()
        timeout = self._adapter.reply_timeout
        seconds = min(timeout, max(timeout / 3, MIN_PLAN_TIMEOUT_SECONDS)) + PLAN_PAUSE_SECONDS
        try:
            return self._running_driver(is_logged=False).ask(line, seconds)
        except DriverError as error:
            raise self._driver_failure(error, request_text="") from error

    def _running_driver(self, *, is_logged: bool) -> Driver:
        if self._driver is None or self._driver.owner_pid != os.getpid():
            self._alive.clear()
            self._driver = self._start_driver(is_logged)
        return self._driver

    def _exchange(
        self, node: DriverNode, new_inputs: Sequence[Input], log: LogBuffer | None
    ) -> bytes:
        """Send the shortest request that brings a node up to date, and return the reply."""
        driver = self._running_driver(is_logged=log is not None)
        # A driver that has never replied with `continue` may reject both of these members.
        flags = ""
        if self._alive and not node.needs_key:
            flags += ', "key": false'
        inputs: Sequence[Input] = node.history
        previous_node = self._alive.pop(node.id, None)
        if previous_node is node and node.may_stay_alive:
            flags += ', "continue": true'
            inputs = new_inputs
        request = self._request(node.setup, node.id, inputs, flags)
        return driver.ask(request.encode(), self._adapter.reply_timeout, log)

    def _start_driver(self, is_logged: bool) -> Driver:
        ensure_built(self._adapter, self.declarations.location)
        return Driver(self._command, self._folder, self.varies_draws, is_logged)

    def _request(
        self, setup: ClusterSetup, id: Id, inputs: Sequence[Input], flags: str = ""
    ) -> str:
        """Join a request from pieces of JSON, each of which is encoded only once."""
        header = self._headers.get((setup.cache_key, id))
        if header is None:
            header = _request_header(setup, id)
            self._headers.store((setup.cache_key, id), header, len(header))
        inputs_text = ", ".join([input.json_text for input in inputs])
        return f'{header}{flags}, "inputs": [{inputs_text}]}}'

    def _decode(self, node: DriverNode, line: bytes) -> Reply:
        try:
            return self.decoder.decode(node.setup, node.id, line)
        except (ValueError, TypeError, RecursionError, ModelError) as error:
            problem = "it is nested too deeply" if isinstance(error, RecursionError) else error
            quoted = line.decode(errors="replace").strip()[:QUOTED_REPLY_CHARACTERS]
            raise DriverError(f"gave an invalid reply: {problem}\n  reply: {quoted}") from error

    def _request_of(self, node: DriverNode) -> str:
        return self.request_text(node.setup, node.id, node.history)

    def _panic_error(self, panic: str, request_text: str) -> PanicError:
        problem, *other_lines = f"the code panicked: {panic.strip()}".splitlines()
        details = "".join(f"\n  {line}" for line in other_lines)
        details += request_text
        return PanicError(self.declarations.location, problem, panic, details)

    def _driver_failure(self, error: DriverError, request_text: str) -> CallError:
        """A panic if one has ended the driver, or else an error with a request that repeats it."""
        if self._driver and isinstance(error, ExitError):
            panic = self._driver.panic(self._adapter.panic_pattern)
            if panic:
                return self._panic_error(panic, request_text)
        problem, *details = f"the driver {shlex.join(self._command)} {error}".split("\n")
        if self._driver:
            details += [f"  stderr: {line}" for line in self._driver.stderr().splitlines()]
        failure = CallError(self.declarations.location, problem)
        failure.is_hang = isinstance(error, HangError)
        message = "\n".join([str(failure), *details])
        return failure.copy(message + request_text)


def _request_header(setup: ClusterSetup, id: Id) -> str:
    """The start of every request for a node: a JSON object without its closing brace."""
    return json.dumps({"id": str(id), **cluster_members(setup)}).removesuffix("}")


def cluster_members(setup: ClusterSetup) -> dict[str, Any]:
    """The members of a request that describe the cluster."""
    parameters = {
        name: value if value is None or type(value) is float else stored_value(value)
        for name, value in setup.parameters.items()
    }
    return {"nodes": list(setup.ids), "parameters": parameters}
