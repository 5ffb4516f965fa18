"""Sample files and real files, each with its expected outcome."""

from pathlib import Path

import pytest

from splitbrain.errors import ConfigurationError
from tests.support.places import SHARED
from tests.support.systems import CORPUS_MARKS, configured, needs_corpus
from tests.systems.elasticsearch.outcomes import OWN, REAL, ZEN2
from tests.systems.elasticsearch.reading import refusal

HERE = Path(__file__).parent / "files"
ROWS = [pytest.param(HERE / name, row, id=name) for name, row in OWN.items()]
ROWS += [
    pytest.param(SHARED / name, row, id=name, marks=CORPUS_MARKS) for name, row in REAL.items()
]


@pytest.mark.parametrize(("file", "expected"), ROWS)
def test_sizes_and_versions(file, expected):
    if expected.exit == 10:
        with pytest.raises(ConfigurationError) as refused:
            configured("elasticsearch", file)
        message = str(refused.value).replace(str(file), "FILE")
        assert expected.phrase in message and "FILE" in message
        return
    (check,) = configured("elasticsearch", file).checks
    assert tuple(dict.fromkeys(case["nodes"] for case in check.cases())) == expected.nodes
    versions = " ".join(dict.fromkeys(case.get("version", ZEN2) for case in check.cases()))
    assert check.spec.single or versions == expected.versions


@pytest.mark.release
@pytest.mark.parametrize(("file", "expected"), [row for row in ROWS if row.values[1].exit != 10])
def test_verdict(file, expected, command):
    assert command("check", "elasticsearch", "--config", file, "--workers", 1) == expected.exit
    assert expected.phrase in " ".join(command.out.split())


def test_cat_nodes_gives_the_size():
    (check,) = configured(
        "elasticsearch", HERE / "minimum-alone.yml", HERE / "cat-nodes.txt"
    ).checks
    assert check.values["nodes"] == 3 and "_cat/nodes" in str(check.spec.parameters["nodes"].origin)


def test_masters_that_are_scaled_to_zero_give_no_verdict():
    text = (HERE / "deployment.yml").read_text().replace("replicas: 3", "replicas: 0")
    assert "master-eligible node" in refusal(text)


def test_every_file_has_a_row():
    assert {path.name for path in HERE.iterdir()} == set(OWN)


@needs_corpus
def test_every_file_of_the_corpus_has_a_row():
    real = {f"{path.parent.name}/{path.name}" for path in SHARED.glob("elasticsearch*/*")}
    assert real == set(REAL)
