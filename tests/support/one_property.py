"""Checks of a property that a model does not list."""

import attrs

import splitbrain as sb


def checked(model, prop, **options):
    listed = type(type(model).__name__, (type(model),), {"properties": (prop,)})
    return sb.check(listed(**attrs.asdict(model, recurse=False)), **options).report


def stated(function):
    """A lambda, with the name and docstring that a property needs."""
    function.__name__, function.__doc__ = "goal", "The goal is met."
    return function
