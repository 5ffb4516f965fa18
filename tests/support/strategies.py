"""Hypothesis strategies for protocols, fault models and properties."""

from inspect import isfunction
from typing import Any, get_args

import attrs
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from splitbrain import Budget, Environment, Protocol
from splitbrain.search.request import Until
from splitbrain.semantics.environment import CUTS
from tests.support.coordinated import DrawnCoordinated
from tests.support.table_samples import ALL, Drawn, DrawnRoles, DrawnSeen, DrawnShared
from tests.support.whispers import Whispering
from tests.support.wide_properties import WIDE

NUMBERS = st.integers(0, 2**16)
#: How many examples the normal tests draw; the slow ones draw hundreds and more of the same.
FEW = 15
SOME = settings(max_examples=FEW)


def drawn_from(many: int, test: Any, *strategies: Any) -> None:
    """Run a test on so many examples. Failures are not shrunk, because that is slow."""
    settings(SOME, max_examples=many, phases=[Phase.generate])(given(*strategies)(test))()


@st.composite
def environments(draw: Any) -> Environment:
    """Any world; each kind of fault in about a third of them."""
    network = draw(st.sampled_from(("bag", "set", "fifo")))
    detector = draw(st.sampled_from(("none", "perfect", "eventually-perfect")))
    kinds = ["crashes", "restarts", "partitions", "pauses", "requests", "failed_disks"]
    kinds += ["expiries", "drifts", "rollouts"]
    if network != "set":
        kinds += ["drops", "duplicates"]
    if detector == "eventually-perfect":
        kinds.append("suspicions")
    spent = draw(st.dictionaries(st.sampled_from(kinds), st.integers(1, 2), max_size=3))
    if "crashes" in spent and draw(st.booleans()):
        spent |= {"restarts": 1, draw(st.sampled_from(("lost_disks", "damaged_disks"))): 1}
    if draw(st.integers(0, 3)) == 0:
        # Every protocol that is drawn has two processes of this role.
        shares = {"crashes": "n", "restarts": "n", "pauses": "n", "partitions": "n-n"}
        spent = {kind: f"{shares[kind]}={n}" if kind in shares else n for kind, n in spent.items()}
    cuts = draw(st.sets(st.sampled_from(CUTS), min_size=1, max_size=3))
    return Environment(
        timing=draw(st.sampled_from(("asynchronous", "synchronous"))),
        detector=detector,
        network=network,
        cuts=tuple(sorted(cuts)),
        budget=Budget(**spent),
    )


def drawn_without(*names: str) -> type[Protocol]:
    """`Drawn` without some of its handlers: kernels take shorter ways where a kind is missing."""
    methods = {
        name: member
        for name, member in vars(Drawn).items()
        if isfunction(member) and not name.startswith("__") and name not in names
    }
    parameters = {name: attrs.field(default=0, type=int) for name in ("seed", "fuel", "parts")}
    called = "DrawnWithout" + "".join(map(str.title, names))
    return attrs.make_class(called, parameters, bases=(Protocol,), class_body=methods, frozen=True)


MEETINGS, POLLS = ("swap", "overhear"), ("ask", "rally")
LACKING = tuple(drawn_without(*names) for names in (MEETINGS, POLLS, MEETINGS + POLLS))


def drawn(seeds: Any = NUMBERS) -> Any:
    parameters = {
        "seed": seeds,
        "fuel": st.integers(1, 2),
        "parts": st.integers(0, 0x7FF).map(lambda parts: parts | 3),
    }
    alike = st.builds(
        lambda kind, **parameters: kind(**parameters),
        st.sampled_from((Drawn, Whispering, DrawnShared, DrawnSeen, *LACKING)),
        nodes=st.integers(2, 3),
        **parameters,
    )
    roles = st.builds(
        lambda kind, **parameters: kind(**parameters),
        st.sampled_from((DrawnRoles, DrawnCoordinated)),
        nodes=st.just(2),
        keepers=st.integers(1, 2),
        **parameters,
    )
    return alike | roles


UNTIL = st.sampled_from(get_args(Until))
PROPERTIES = st.sets(st.sampled_from(ALL + WIDE), max_size=8).map(
    lambda s: tuple(p for p in ALL + WIDE if p in s)
)
