"""The members that `Implementation` and `Subprocess` have in common."""

from typing import Any, ClassVar

from splitbrain.implementation.declarations import Declarations
from splitbrain.implementation.model import generate_model
from splitbrain.implementation.runtime import Runtime
from splitbrain.semantics.environment import Environment
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol, declared_handlers


class Adapter:
    """Declares how to drive one node. Annotated class attributes with a default are parameters."""

    #: The number of nodes.
    nodes: int
    #: The name of this node: "n1", "n2" and so on.
    id: str
    #: The default fault model, an `Environment`.
    environment: ClassVar[Environment | None] = None
    #: The properties to check, over the views.
    properties: ClassVar[tuple[Property, ...]] = ()
    #: Further properties, which are checked only if they are named.
    optional_properties: ClassVar[tuple[Property, ...]] = ()

    @classmethod
    def model(cls, **parameters: Any) -> Protocol:
        """Make a model that runs this adapter on every node.

        Args:
            **parameters: Values of `nodes` and of the adapter's own parameters.

        Returns:
            A model for `check` or `Simulation`.
        """
        model = cls.__protocol__()(**parameters)
        vars(model)["given_parameters"] = tuple(parameters)
        return model

    @classmethod
    def __protocol__(cls) -> type[Protocol]:
        """The class of the model. The loader calls this when it finds an adapter in a file."""
        adapter: Any = cls
        return generate_model(adapter)

    @classmethod
    def __incomplete__(cls) -> bool:
        """Whether the class can only be a base of adapters, so that the loader skips it."""
        return not (declared_handlers(cls) or cls.properties or cls.optional_properties)

    @classmethod
    def __runtime__(cls, declarations: Declarations, varies_draws: bool) -> Runtime:
        """A new runtime for this kind of adapter. Raises ModelError for a mistake in the class."""
        raise NotImplementedError
