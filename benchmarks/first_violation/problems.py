"""The published errors that have a model for both checkers, each in a scope."""

from attrs import field, frozen

from benchmarks.tools import ROOT

EXAMPLES = ROOT / "examples" / "errata"


@frozen
class Problem:
    """A faulty model in one scope."""

    #: The name of the Python file and of the Rust module.
    name: str
    faulty_class: str
    nodes: int
    parameters: dict[str, int]
    budgets: dict[str, int] = field(factory=dict)
    #: Whether the model declares its nodes interchangeable.
    is_symmetric: bool = False

    def splitbrain_arguments(self) -> list[str]:
        """The model and its scope, for `splitbrain check`."""
        arguments = [f"{EXAMPLES / self.name}.py:{self.faulty_class}", f"--nodes={self.nodes}"]
        arguments += [f"--set={name}={value}" for name, value in self.parameters.items()]
        arguments += [f"--{name}={value}" for name, value in self.budgets.items()]
        if "crashes" in self.budgets:
            # In the Rust models, every crash comes with one restart.
            arguments.append(f"--restarts={self.budgets['crashes']}")
        return arguments

    def stateright_arguments(self, mode: str) -> list[str]:
        """The model, a mode and the scope, for the crate's program `errata`."""
        numbers = {"nodes": self.nodes, **self.parameters, **self.budgets}
        return [self.name, mode, *(f"{name}={value}" for name, value in numbers.items())]


def membership(*, nodes: int, terms: int, requests: int) -> Problem:
    budgets = {"requests": requests}
    return Problem("membership", "Membership", nodes, {"terms": terms}, budgets, is_symmetric=True)


def made_live(*, nodes: int, ballots: int, slots: int, crashes: int) -> Problem:
    parameters = {"ballots": ballots, "slots": slots}
    return Problem("made_live", "MadeLive", nodes, parameters, {"crashes": crashes})


def made_simple(*, nodes: int, numbers: int) -> Problem:
    return Problem("made_simple", "Literal", nodes, {"numbers": numbers})


#: The scopes of the commands in examples/errata/README.md.
MEMBERSHIP = membership(nodes=4, terms=3, requests=2)
MADE_LIVE = made_live(nodes=5, ballots=1, slots=2, crashes=1)
MADE_SIMPLE = made_simple(nodes=3, numbers=3)
PROBLEMS = (MEMBERSHIP, MADE_LIVE, MADE_SIMPLE)
