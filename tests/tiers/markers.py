"""Assigns each case to a tier, by its markers. CONTRIBUTING.md describes the tiers."""

from collections import defaultdict

import pytest


def function_of(nodeid):
    """The id of a test without its parameters."""
    return nodeid.partition("[")[0]


def is_release_only(item):
    """Whether CI runs a case only when it is in the commit's share."""
    return bool(item.get_closest_marker("release") or item.get_closest_marker("slow"))


def without_sample(items, size):
    """All but `size` evenly spaced items."""
    sample = {len(items) * number // size for number in range(size)}
    return [item for number, item in enumerate(items) if number not in sample]


def mark_unsampled(cases, size, options):
    """Move the cases of one test that are not in its sample out of the default suite."""
    others = without_sample(cases, size)
    count = options.get("extended", 0 if "rest" in options else len(others))
    rest = set(without_sample(others, count))
    for item in others:
        if not item.get_closest_marker("release"):
            item.add_marker(options.get("rest", "slow") if item in rest else "extended")


def apply_samples(items):
    """Turn each `sampled` marker into markers on single cases."""
    cases = defaultdict(list)
    for item in items:
        if (mark := item.get_closest_marker("sampled")) and not item.get_closest_marker("slow"):
            cases[function_of(item.nodeid), mark.args[0]].append(item)
    for (_, size), group in cases.items():
        mark_unsampled(group, size, group[0].get_closest_marker("sampled").kwargs)


def hide_from_default_suite(config, items):
    """Unless the command names paths, `extended` and `release` tests are slow too."""
    if config.args_source is pytest.Config.ArgsSource.ARGS:
        return
    for item in items:
        if item.get_closest_marker("extended") or item.get_closest_marker("release"):
            item.add_marker("slow")
