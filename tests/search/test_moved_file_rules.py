"""A checkpoint resumes after its model or its other files have moved, unless their code differs."""

import shutil

import pytest

from splitbrain.models.raft import model as raft
from splitbrain.search.checkpoints.model_code import ModelCode
from splitbrain.search.checkpoints.policy import CheckpointPolicy

#: The modules of a project. Equal contents must not let one file stand in for another.
FILES = {
    "own_rules": "own_rules.py",
    "own_package": "own_package/__init__.py",
    "own_package.own_rules": "own_package/own_rules.py",
}


@pytest.fixture
def project(tmp_path):
    folder = tmp_path / "work/project"
    (folder / "own_package").mkdir(parents=True)
    for file in FILES.values():
        (folder / file).write_text("QUORUM = 2\n")
    return folder


@pytest.fixture
def code(tmp_path, monkeypatch):
    """The code of a process that has Raft in one folder, and has imported a project from another."""
    source = raft.__file__

    def start(installation, project=None):
        file = tmp_path / installation / "splitbrain/models/raft/model.py"
        file.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, file)
        files = {raft.__name__: str(file)}
        if project:
            files |= {name: str(project / path) for name, path in FILES.items()}
        monkeypatch.setattr(raft, "__file__", str(file))
        monkeypatch.setattr(
            "splitbrain.search.checkpoints.model_code.model_files", lambda model: files
        )
        return ModelCode(raft.Raft)

    return start


@pytest.mark.parametrize("edited", [None, *FILES.values()])
@pytest.mark.parametrize(
    ("installation", "folder"),
    [("opt/new/lib", "work/project"), ("old", "copy"), ("opt/new/lib", "copy")],
)
def test_the_loaded_files_decide(code, project, tmp_path, installation, folder, edited):
    stored = code("old", project).digests()
    present = tmp_path / folder
    if present != project:
        shutil.copytree(project, present)
    if edited:
        (present / edited).write_text("QUORUM = 1\n")
    change = code(installation, present).find_change(stored)
    assert change == (edited and f"../../../../work/project/{edited}")


@pytest.mark.parametrize("edited", [None, *FILES.values()])
def test_a_file_that_is_not_loaded_yet_is_found_on_disk(code, project, edited):
    stored = code("old", project).digests()
    if edited:
        (project / edited).write_text("QUORUM = 1\n")
    change = code("opt/new/lib").find_change(stored)
    assert change == (edited and f"../../../../work/project/{edited}")


def test_a_file_that_is_gone_prevents_resuming(code, project):
    stored = code("old", project).digests()
    shutil.rmtree(project)
    assert code("opt/new/lib").find_change(stored)


@pytest.mark.parametrize(
    ("stored", "is_same"),
    [
        ("/old/site-packages/splitbrain/models/raft/model.py:Raft", True),
        ("/checkout/models/raft/model.py:Raft", True),
        ("/old/site-packages/splitbrain/models/raft/model.py:Other", False),
        ("/old/site-packages/splitbrain/models/paxos/model.py:Raft", False),
        ("paxos", False),
    ],
)
def test_the_path_of_the_installation_is_no_part_of_the_model(tmp_path, stored, is_same):
    policy = CheckpointPolicy(tmp_path, {"model": f"{raft.__file__}:Raft"}, ModelCode(raft.Raft))
    assert (policy.find_difference({"model": stored}) == "") == is_same


def test_a_model_in_a_script_keeps_its_path(monkeypatch):
    monkeypatch.setattr("__main__.__file__", "/new/run.py", raising=False)
    model = type("Own", (), {"__module__": "__main__"})
    assert not ModelCode(model).is_model_named("/old/run.py:Own")


def test_a_loaded_file_does_not_stand_in_for_a_namesake(code, project, monkeypatch):
    """Only a handler imports the package, so the new process has not loaded it yet."""
    stored = code("old", project).digests()
    (project / "own_package/own_rules.py").write_text("QUORUM = 1\n")
    monkeypatch.delitem(FILES, "own_package.own_rules")
    assert code("old", project).find_change(stored).endswith("own_package/own_rules.py")
