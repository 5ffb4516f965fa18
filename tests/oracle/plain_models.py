"""Random models whose properties use their views in ways that a guess of `fields=` could miss."""

from operator import is_

import attrs

import splitbrain as sb
from tests.oracle.interpreter import Claim
from tests.oracle.random_models import RandomModel, signed

STYLES = ("named", "computed name", "printed", "stored", "constant", "new function", "new fields")


def has_same_content(first, second):
    """The oracle does not intern its views, so this is what `is` means in the engines."""
    return repr(first) == repr(second)


def is_identical(first, second):
    return is_(first, second)


def reader(style, is_same, start):
    """What a property sees of one view. It refers to nothing else that could widen a guess."""
    if style == "stored":
        return lambda view, seen: is_same(view, seen)
    if style == "constant":
        return lambda view, seen: any(is_same(view, each) for each in start)
    first = repr(start[0].memory)
    if style == "computed name":
        return lambda view, seen: repr(view.memory) == first or getattr(view, "DISK".lower())
    if style == "printed":
        return lambda view, seen: repr(view.memory) == first or repr(view)
    return lambda view, seen: view.memory


def predicate(kind, shown, is_rare):
    def function(*args):
        *clusters, seen = args
        inputs = [[shown(view, seen) for view in views] for views in clusters]
        return is_rare(inputs) == (kind == "reachable")

    return signed(function, "claim", ["a", "b", "seen"] if kind == "step" else ["a", "seen"])


class Dice:
    draw = RandomModel.draw

    def __init__(self, seed, sides):
        self.seed = seed
        self.sides = sides

    def __call__(self, inputs):
        return self.draw(inputs) % self.sides == 0


class PlainModel(RandomModel):
    """Each property takes a history, so the engines infer its fields also without symmetry."""

    rows = ((0, 1, 2),)

    def __init__(self, seed):
        self.style = STYLES[seed % len(STYLES)]
        if self.style == "stored":
            self.remember = lambda seen, before, after: after if after.disk else None
        else:
            self.remember = lambda seen, before, after: after.memory
        super().__init__(seed)

    def _property(self, name):
        choice = self.random.choice
        kind = (
            "step" if "new" in self.style else choice(("invariant", "step", "at_rest", "reachable"))
        )
        dice = Dice((self.seed, name), choice((3, 6, 20)))
        function = predicate(kind, reader(self.style, is_identical, self.start), dice)
        decorator = getattr(sb, kind)
        if self.style == "new function":
            original = decorator(folds=[self.history], fields=["disk"])(lambda a, b, seen: True)
            prop = attrs.evolve(original, function=function)
        elif self.style == "new fields":
            prop = attrs.evolve(decorator(folds=[self.history])(function), fields=("id", "memory"))
        else:
            fields = choice((None, None, ["memory"]))
            prop = decorator(folds=[self.history], fields=fields)(function)
        meaning = predicate(kind, reader(self.style, has_same_content, self.start), dice)
        return Claim(name, kind, meaning, ("seen",), "cluster"), attrs.evolve(prop, name=name)
