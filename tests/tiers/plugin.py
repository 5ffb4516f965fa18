"""The pytest options with which `.ci/run` and `.ci/release` select their cases."""

import json
from pathlib import Path

import pytest

from tests.tiers.journal import RELEASE_ONLY, Journal
from tests.tiers.markers import apply_samples, function_of, hide_from_default_suite, is_release_only
from tests.tiers.share import DURATIONS, share_of


def pytest_addoption(parser):
    group = parser.getgroup("tiers")
    group.addoption(
        "--share",
        metavar="SEED",
        help="with -m '': run the extended tests, and this seed's share of the release tier",
    )
    group.addoption(
        "--journal",
        metavar="FILE",
        type=Path,
        help="record results here, and omit the cases that have passed with the same files",
    )


def pytest_configure(config):
    if config.option.journal and not hasattr(config, "workerinput"):
        # Tests change the working directory.
        journal = Journal(config.option.journal.absolute(), config.rootpath)
        config.pluginmanager.register(journal, "journal")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    apply_samples(items)
    if config.option.share is not None:
        keep_only(config, items, selected_for_ci(items, config.option.share))
    if config.option.journal:
        for item in filter(is_release_only, items):
            item.user_properties.append((RELEASE_ONLY, True))
        put_one_case_of_each_test_first(items)
        keep_only(config, items, {item.nodeid for item in items} - passed_before(config))
    hide_from_default_suite(config, items)


def selected_for_ci(items, seed):
    release_only = {item.nodeid for item in items if is_release_only(item)}
    extended = {item.nodeid for item in items if item.get_closest_marker("extended")}
    durations = json.loads(DURATIONS.read_text(encoding="utf-8"))
    return (extended - release_only) | share_of(release_only, seed, durations)


def passed_before(config):
    if hasattr(config, "workerinput"):
        return set(config.workerinput["passed"])
    return set(config.pluginmanager.get_plugin("journal").passed)


def put_one_case_of_each_test_first(items):
    """Find a broken test early, because its fix may outdate all results so far."""
    first_cases = {}
    for item in items:
        first_cases.setdefault(function_of(item.nodeid), item)

    def can_wait(item):
        return is_release_only(item) and item is not first_cases[function_of(item.nodeid)]

    items.sort(key=can_wait)


def keep_only(config, items, nodeids):
    config.hook.pytest_deselected(items=[item for item in items if item.nodeid not in nodeids])
    items[:] = [item for item in items if item.nodeid in nodeids]
