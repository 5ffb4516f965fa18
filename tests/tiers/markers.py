"""The marks that assign a case to a tier. CONTRIBUTING.md describes the tiers."""

from enum import IntEnum

import pytest


class Tier(IntEnum):
    """Each tier includes those before it."""

    README = 0
    CI = 1
    RELEASE = 2
    SOAK = 3


MARKS = {"ci": Tier.CI, "release": Tier.RELEASE, "soak": Tier.SOAK}
_PARAMETER = type(pytest.param())


def marked_tier(case):
    """The tier that the case's parameters name, or else its test, or else its module."""
    of_parameters = case.callspec.marks if hasattr(case, "callspec") else []
    for marks in (of_parameters, case.own_markers, case.iter_markers()):
        if tiers := [MARKS[mark.name] for mark in marks if mark.name in MARKS]:
            return max(tiers)
    return Tier.README


def marked(values, **names_by_mark):
    """Put marks on some parameters of a computed list, as in `marked(installed(), ci=["raft"])`.

    A parameter is named by its `pytest.param` id, by its attribute `name`, or else by its value.
    """
    values = list(values)
    names = [_name_of(value) for value in values]
    if unknown := [name for each in names_by_mark.values() for name in each if name not in names]:
        raise LookupError(f"these parameters have a mark, but do not exist: {unknown}")
    parameters = []
    for name, value in zip(names, values, strict=True):
        marks = [getattr(pytest.mark, mark) for mark, each in names_by_mark.items() if name in each]
        parameter = _as_parameter(value)
        parameters.append(parameter._replace(marks=[*parameter.marks, *marks]))
    return parameters


def _name_of(value):
    return value.id if isinstance(value, _PARAMETER) else getattr(value, "name", value)


def _as_parameter(value):
    if isinstance(value, _PARAMETER):
        return value
    return pytest.param(*value) if type(value) is tuple else pytest.param(value)


def iterations(*early, release=None, soak):
    """The parameters of a random test that runs longer in the later tiers."""
    parameters = [*early]
    if release is not None:
        parameters.append(pytest.param(release, marks=pytest.mark.release))
    return [*parameters, pytest.param(soak, marks=pytest.mark.soak)]
