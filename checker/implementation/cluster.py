"""An adapter together with the values of its parameters."""

from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.implementation.declarations import Declarations, variants_of
from splitbrain.implementation.parameters import default_bounds
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id


class ClusterSetup:
    """The nodes, parameters and events of one cluster. A hunt may have another for each walk."""

    def __init__(self, declarations: Declarations, model: Protocol[Any]) -> None:
        self.declarations = declarations
        #: The value of each parameter, `nodes` included.
        self.parameters = attrs.asdict(model, recurse=False)
        #: Identifies the parameters in the caches that all setups of an adapter share.
        self.cache_key = repr(self.parameters)
        #: The nodes by name.
        self.ids = {str(id): id for id in model.processes()}
        self.variants = variants_of(declarations, model.processes())
        self.default_bounds = default_bounds(type(model), declarations.options)
        self._check_counts()

    def _check_counts(self) -> None:
        for event in self.declarations.events:
            if not isinstance(event.times, str):
                continue
            count = self.parameters[event.times]
            if not isinstance(count, int | float | None):
                raise ModelError(
                    f"{event.error_prefix}: times={event.times!r} names a parameter whose value,"
                    f" {count!r}, is not a number"
                )

    def blank_instance(self, id: Id) -> Any:
        """An instance of the adapter that has its id and parameters. `__init__` has not run."""
        instance = object.__new__(self.declarations.adapter)
        vars(instance).update(self.parameters, id=str(id))
        return instance

    def destination(self, name: Any) -> Id:
        """The node to which the code addresses a message. Raises ValueError."""
        if not isinstance(name, str) or name not in self.ids:
            raise ValueError(f"the destination {name!r} is not one of {', '.join(self.ids)}")
        return self.ids[name]
