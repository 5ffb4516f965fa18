"""The models in examples/textbook give the known results that its table lists."""

import re
import tomllib

import pytest

from splitbrain.loading.registry import find, find_all
from tests.support.places import ROOT
from tests.support.readme import README

FOLDER = ROOT / "examples/textbook"
ALGORITHMS = tomllib.loads((FOLDER / "results.toml").read_text(encoding="utf-8"))["algorithm"]
RESULTS = [
    {"model": algorithm["model"], **result}
    for algorithm in ALGORITHMS
    for result in algorithm["results"]
]
DEEP_VIOLATIONS = [result for result in RESULTS if result.get("deep_finds")]


def class_name(row):
    return row["model"].partition(":")[2]


def result_id(result):
    options = re.findall(r"\w+", result["options"])
    return "-".join([class_name(result), result["property"], *options])


def verdict(command, model, *options):
    report = command.json("check", FOLDER / model, *options, "--workers", 1)
    assert "verdict" in report, report
    return report["verdict"]


def deep_verdict(command, model, *options):
    # Larger clusters would take most of the time, so the model keeps its own size.
    nodes = find(str(FOLDER / model)).build({}).nodes
    return verdict(command, model, "--deep", "--nodes", nodes, *options)


@pytest.mark.release
@pytest.mark.parametrize("result", RESULTS, ids=result_id)
def test_a_plain_check_gives_the_known_result(command, result):
    options = ["--property", result["property"], *result["options"].split()]
    assert verdict(command, result["model"], *options) == result["verdict"]


@pytest.mark.release
@pytest.mark.parametrize("algorithm", ALGORITHMS, ids=class_name)
def test_a_deep_check_fails_only_the_flawed_algorithms(command, algorithm):
    assert deep_verdict(command, algorithm["model"]) == algorithm["deep_verdict"]


@pytest.mark.release
@pytest.mark.parametrize("result", DEEP_VIOLATIONS, ids=result_id)
def test_a_deep_check_finds_the_faults_that_break_a_property(command, result):
    options = ["--property", result["property"]]
    for parameter in re.findall(r"--set (\S+)", result["options"]):
        options += ["--set", parameter]
    assert deep_verdict(command, result["model"], *options) == "violated"


def test_the_table_has_every_model():
    models = {
        f"{file.name}:{model.protocol.__name__}"
        for file in FOLDER.glob("*.py")
        for model in find_all(str(file))
        if not model.protocol.__name__.startswith("_")
    }
    assert models == {result["model"] for result in RESULTS}


def test_the_readme_counts_only_the_results_that_have_a_source():
    count = sum(result["source"] != "derived" for result in RESULTS)
    assert f"[{count} published results]" in README
