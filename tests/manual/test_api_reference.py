"""The API reference is current and complete, and its examples run."""

import inspect
import runpy
import sys
from importlib import import_module
from pkgutil import resolve_name
from types import SimpleNamespace

import pytest

from tests.support.api_examples import PAGE, examples
from tests.support.places import ROOT

#: The methods in these packages have a typed signature and a sentence, but no list of parameters.
BRIEF_PACKAGES = ("splitbrain.models.", "splitbrain.reproduce.")


@pytest.fixture(scope="module")
def generator():
    return SimpleNamespace(**runpy.run_path(str(ROOT / "docs/make_api.py")))


def test_the_page_matches_the_docstrings(generator):
    assert generator.made(PAGE) == PAGE, "run python docs/make_api.py"


def test_every_exported_name_has_an_entry(generator):
    exported = {"splitbrain.Contenders"}
    for module in (
        "splitbrain",
        "splitbrain.stores",
        "splitbrain.proofs",
        "splitbrain.properties.objects",
    ):
        exported.update(f"{module}.{name}" for name in import_module(module).__all__)
    assert exported - set(generator.listed_paths(PAGE)) == set()


def test_every_parameter_and_result_is_described(generator):
    entries = {}
    for path in generator.listed_paths(PAGE):
        entries[path] = generator.definition(path)
        if not path.startswith(BRIEF_PACKAGES):
            for name, member in generator.members(entries[path]).items():
                entries[f"{path}.{name}"] = member
    for path, entry in entries.items():
        sections = generator.sections(entry)
        described = []
        if "parameters" in sections:
            described = [each.name.lstrip("*") for each in sections["parameters"].value]
        if entry.is_function or described:
            declared = inspect.signature(resolve_name(path)).parameters
            assert described == [name for name in declared if name != "self"], path
        if entry.is_function and described and str(entry.returns) not in ("None", "Iterator[None]"):
            assert "returns" in sections, path


def test_each_main_entry_has_an_example():
    main = {
        "check",
        "Protocol",
        "invariant",
        "Simulation",
        "Implementation",
        "Subprocess",
        "Contenders",
        "prove",
    }
    assert main <= {name for name, _ in examples()}


@pytest.mark.release
@pytest.mark.parametrize("code", [pytest.param(code, id=name) for name, code in examples()])
def test_example(code, tmp_path, monkeypatch):
    # A real module, because the checker reads the source of a model.
    name = tmp_path.name
    (tmp_path / f"{name}.py").write_text(code, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    assert "assert" in code
    import_module(name)
    del sys.modules[name]
