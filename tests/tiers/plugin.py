"""The pytest options that select a tier. CONTRIBUTING.md describes the tiers."""

from functools import cache
from random import SystemRandom

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

from tests.tiers import skips
from tests.tiers.budgets import BudgetReport
from tests.tiers.markers import Tier, marked_tier
from tests.tiers.readme_files import is_in_readme_tier
from tests.tiers.soak import Soak, is_seeded, rotated


def pytest_addoption(parser):
    names = [tier.name.lower() for tier in Tier]
    group = parser.getgroup("tiers")
    group.addoption(
        "--tier",
        choices=names,
        help="run this tier and the earlier ones (default: readme; ci for a path; release for a test)",
    )
    group.addoption("--after", choices=names, help="leave out the cases of this tier")
    group.addoption(
        "--strict-skips", action="store_true", help="fail if a program or a package is missing"
    )
    group.addoption(
        "--soak",
        metavar="MINUTES",
        type=float,
        help="for this long, run random tests and the cases that the release tier leaves out",
    )
    group.addoption(
        "--seed", type=int, help="the seed of random tests (default: 0, or a new one with --soak)"
    )


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config):
    option = config.option
    is_soak = option.soak is not None
    if hasattr(config, "workerinput"):
        option.seed = config.workerinput["seed"]
    elif option.seed is None:
        option.seed = SystemRandom().randrange(1, 10**6) if is_soak else 0
    configure_hypothesis(option)
    if option.strict_skips:
        config.pluginmanager.register(skips)
    if is_soak:
        config.pluginmanager.register(Soak(option.soak, option.seed))
    config.pluginmanager.register(BudgetReport(selected_tiers(config)))


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node):
    node.workerinput["seed"] = node.config.option.seed


def configure_hypothesis(option):
    """Without a seed, each run draws the same examples, so that no gate fails by chance."""
    # Hypothesis also draws the constants of all imported local modules, and has no setting against it.
    # A test would then get other examples when it is repeated alone.
    providers.is_local_module_file = lambda path: False
    if option.seed:
        option.hypothesis_seed = str(option.seed)
    settings.register_profile(
        "untimed",
        deadline=None,
        derandomize=option.hypothesis_seed is None,
        suppress_health_check=[HealthCheck.too_slow],
    )
    settings.load_profile("untimed")


@pytest.fixture
def run_seed(pytestconfig):
    """0, except in a soak, which repeats every test that uses this fixture."""
    return pytestconfig.option.seed


def last_tier(config):
    if config.option.soak is not None:
        return Tier.SOAK
    if config.option.tier:
        return Tier[config.option.tier.upper()]
    if config.args_source is not pytest.Config.ArgsSource.ARGS:
        return Tier.README
    # A test that the command names must run, and the release tier has a case of every test.
    names_a_test = any("::" in argument for argument in config.args)
    return Tier.RELEASE if names_a_test else Tier.CI


def selected_tiers(config):
    first = Tier[config.option.after.upper()] + 1 if config.option.after else Tier.README
    return [tier for tier in Tier if first <= tier <= last_tier(config)]


@cache
def file_tier(path, root):
    tests = root / "tests"
    if path.is_relative_to(tests) and is_in_readme_tier(path.relative_to(tests).as_posix()):
        return Tier.README
    return Tier.CI


def pytest_ignore_collect(collection_path, config):
    """The README's tier does not import the other files, whose packages may be missing."""
    is_test_file = collection_path.match("test_*.py")
    if is_test_file and file_tier(collection_path, config.rootpath) > last_tier(config):
        return True
    return None


def tier_of(case):
    """The first tier that runs a case."""
    return max(marked_tier(case), file_tier(case.path, case.config.rootpath))


def pytest_collection_modifyitems(config, items):
    if config.option.soak is None:
        tiers = selected_tiers(config)
        chosen = [case for case in items if tier_of(case) in tiers]
    else:
        chosen = [case for case in items if tier_of(case) is Tier.SOAK or is_seeded(case)]
        chosen = rotated(chosen, config.option.seed)
    config.hook.pytest_deselected(items=list(set(items) - set(chosen)))
    items[:] = chosen


def pytest_report_header(config):
    return f"tier: {last_tier(config).name.lower()} (--tier selects another)"
