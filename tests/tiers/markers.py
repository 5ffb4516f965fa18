"""Assigns each case to the first tier that runs it. CONTRIBUTING.md describes the tiers."""

from enum import IntEnum

import pytest


class Tier(IntEnum):
    """Each tier includes those before it."""

    README = 0
    CI = 1
    RELEASE = 2
    SOAK = 3


#: For a `pytest.param` that is too long for the release tier.
SOAK = pytest.mark.release(cases=0)

KEYWORDS = {"ci": {"readme"}, "release": {"readme", "ci", "cases", "keep", "soak"}}
#: What a test must need if CI runs none of its cases, as in `release("server")`.
NEEDS = ("server", "toolchain", "five seconds")


class MarkerError(Exception):
    """The markers of a test are invalid, or break a rule of the tiers."""


def tiers_of(cases, file_tier):
    """Map all cases of one test function to their tiers. None is earlier than that of their file."""
    sampling = sampling_mark(cases)
    earliest = {}
    for case in cases:
        limits = [first_tier(mark) for mark in tier_marks(case) if mark != sampling]
        earliest[case] = max([file_tier, *limits])
    tiers = sample(earliest, sampling) if sampling else earliest
    if min(tiers.values()) is Tier.SOAK:
        raise MarkerError("only the soak would run this test; keep a case in the release tier")
    if min(tiers.values()) is Tier.RELEASE and not all(map(states_a_need, cases)):
        raise MarkerError(
            "CI would run no case of this test; give it one, or name what it needs as the first"
            f" argument of `release`: {', '.join(NEEDS)}"
        )
    return tiers


def states_a_need(case):
    return any(mark.args for mark in tier_marks(case))


def tier_marks(case):
    return [mark for mark in case.iter_markers() if mark.name in KEYWORDS]


def sampling_mark(cases):
    """The marker that divides the cases among the tiers, if there is one."""
    marks = [mark for case in cases for mark in tier_marks(case)]
    samplings = [mark for mark in marks if mark.kwargs and mark != SOAK.mark]
    if not samplings:
        return None
    if samplings != [samplings[0]] * len(cases):
        raise MarkerError("only one marker can have keywords, and it must apply to the whole test")
    return samplings[0]


def sample_sizes(mark):
    """How many of the marked cases each tier runs in all. None stands for every case."""
    if mark.name == "release" and not set(mark.args) <= set(NEEDS):
        raise MarkerError(f"`release` knows only these needs: {', '.join(NEEDS)}")
    if (mark.name == "ci" and mark.args) or not mark.kwargs.keys() <= KEYWORDS[mark.name]:
        allowed = ", ".join(sorted(KEYWORDS[mark.name]))
        raise MarkerError(f"`{mark.name}` takes only these keywords: {allowed}")
    readme = mark.kwargs.get("readme", 0)
    return {
        Tier.README: readme,
        Tier.CI: None if mark.name == "ci" else mark.kwargs.get("ci", readme),
        Tier.RELEASE: mark.kwargs.get("cases"),
        Tier.SOAK: None,
    }


def first_tier(mark):
    return min(tier for tier, size in sample_sizes(mark).items() if size != 0)


def sample(earliest, mark):
    """Fill each tier up to its size, from the cases that may run so early."""
    earliest = earliest | dict.fromkeys(named(earliest, mark.kwargs.get("soak", ())), Tier.SOAK)
    tiers = {}
    for tier, size in sample_sizes(mark).items():
        chosen = [case for case in earliest if case not in tiers and earliest[case] <= tier]
        if size is not None:
            chosen = evenly_spaced(chosen, size - len(tiers))
        tiers |= dict.fromkeys(chosen, tier)
    for case in named(earliest, mark.kwargs.get("keep", ())):
        tiers[case] = min(tiers[case], Tier.RELEASE)
    return tiers


def evenly_spaced(cases, count):
    count = min(count, len(cases))
    return [cases[len(cases) * number // count] for number in range(count)]


def named(cases, ids):
    """The cases with these ids. A renamed case must not change its tier in silence."""
    by_id = {case.callspec.id: case for case in cases if hasattr(case, "callspec")}
    if unknown := [id for id in ids if id not in by_id]:
        raise MarkerError(f"its marker names cases that it does not have: {unknown}")
    return [by_id[id] for id in ids]


def iterations(*early, release=None, soak):
    """The parameters of a random test that runs longer in the later tiers."""
    parameters = [*early]
    if release is not None:
        parameters.append(pytest.param(release, marks=pytest.mark.release))
    return [*parameters, pytest.param(soak, marks=SOAK)]
