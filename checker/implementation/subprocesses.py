"""`Subprocess`: the adapter for a node in any language, behind a driver that speaks JSON lines."""

import re
from collections.abc import Sequence
from typing import Any, ClassVar

from splitbrain.errors import ModelError
from splitbrain.implementation.adapter import Adapter
from splitbrain.implementation.declarations import Declarations
from splitbrain.implementation.drivers.builds import forget_build
from splitbrain.implementation.drivers.driver_runtime import DriverRuntime
from splitbrain.implementation.drivers.node_processes import NodeProcessRuntime
from splitbrain.implementation.parameters import is_command
from splitbrain.implementation.runtime import Runtime
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import is_dataclass, is_record, remedy


class Subprocess(Adapter):
    """The base class of adapters for code in any language, which a driver program runs.

    Methods with `timeout` or `request` name the driver's local events, and are never called. Their
    guards take `self`, which has `view`, `id` and the parameters. Parameters, `recovery` and
    `clients` are declared as in an `Implementation`.

    Example:
        ```python
        import sys

        from splitbrain import Subprocess, check, timeout
        from splitbrain.properties.election import one_leader
        from splitbrain.properties.views.leaders import LeaderView

        # A driver whose node leads after any timeout, without asking for votes.
        DRIVER = '''
        import json, sys
        for line in sys.stdin:
            leads = json.loads(line)["inputs"][-1]["type"] == "timeout"
            print(json.dumps({"key": str(leads), "view": {"leads": leads}}), flush=True)
        '''

        class Server(Subprocess):
            command = (sys.executable, "-c", DRIVER)
            view_class = LeaderView
            properties = (one_leader,)

            @timeout(times=1)
            def campaign(self):
                pass

        assert check(Server.model()).verdicts["one_leader"] == "violated"
        ```
    """

    #: The driver and its arguments. It runs in the folder of the file that sets this.
    command: ClassVar[Sequence[str]] = ()
    #: The command that builds the driver, once and without a time limit. It runs like `command`.
    build_command: ClassVar[Sequence[str]] = ()
    #: Whether each node of each run gets a new driver process, and so shares no global state.
    process_per_node: ClassVar[bool] = False
    #: The class whose fields the driver reports as its view, such as `LeaderView`.
    view_class: ClassVar[Any] = None
    #: The seconds that the driver may take for one reply; 30 by default. The first includes its
    #: start.
    reply_timeout: ClassVar[float] = 30.0
    #: A regular expression. If the driver exits and it matches in stderr, a panic begins there.
    panic_pattern: ClassVar[str] = ""
    #: In a guard, the view of the node.
    view: Any

    @classmethod
    def model(cls, **parameters: Any) -> Protocol:
        """Make a model that runs the driver for every node. Its first use runs `build_command`.

        Args:
            **parameters: Values of `nodes` and of the adapter's own parameters.

        Returns:
            A model for `check` or `Simulation`.
        """
        forget_build(cls)
        return super().model(**parameters)

    @classmethod
    def __incomplete__(cls) -> bool:
        return super().__incomplete__() or not (cls.command and cls.view_class)

    @classmethod
    def __runtime__(cls, declarations: Declarations, varies_draws: bool) -> Runtime:
        _check_members(cls, declarations.location)
        if isinstance(cls.process_per_node, int) and cls.process_per_node:
            return NodeProcessRuntime(declarations, varies_draws)
        return DriverRuntime(declarations, varies_draws)


def _check_members(adapter: Any, location: str) -> None:
    if not is_command(adapter.command):
        raise ModelError(
            f'{location}: command is {adapter.command!r}: write command = ["./driver"]'
        )
    _check_view_class(adapter.view_class, location)
    if not (isinstance(adapter.reply_timeout, int | float) and adapter.reply_timeout > 0):
        raise ModelError(
            f"{location}: reply_timeout is {adapter.reply_timeout!r}: give a positive number of"
            " seconds"
        )
    try:
        re.search(adapter.panic_pattern, "", re.MULTILINE)
    except (re.error, TypeError, ValueError) as error:
        raise ModelError(f"{location}: panic_pattern is invalid: {error}") from error


def _check_view_class(view_class: Any, location: str) -> None:
    if not isinstance(view_class, type) or view_class.__module__ == "builtins":
        raise ModelError(
            f"{location}: view_class is {view_class!r}: name the class of the views, as in"
            " view_class = LeaderView"
        )
    if is_record(view_class):
        return
    if is_dataclass(view_class):
        fix = remedy(view_class)
    else:
        fix = "decorate it with @attrs.frozen, without eq=False; a subclass needs its own decorator"
    raise ModelError(
        f"{location}: view_class {view_class.__name__} is not a frozen record, so views cannot be"
        f" built or compared: {fix}"
    )
