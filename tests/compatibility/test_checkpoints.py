"""Resuming a released checkpoint gives the result of a whole search, and destroys nothing."""

import pytest

from splitbrain.loading.registry import find
from splitbrain.migrations.checkpoints import ReleasedCode
from splitbrain.search.checkpoints.policy import REVISION


@pytest.mark.release
@pytest.mark.parametrize(
    ("release", "model", "name"),
    [
        pytest.param(
            "34e2fff", "examples/majority_vote.py:MajorityVote", "own", marks=pytest.mark.ci
        ),
        ("9680424", "examples/majority_vote.py", "own"),
        ("9680424", "two-phase-commit", "shipped"),
    ],
)
def test_resume(model, name, project, command):
    folder = project / "checkpoints" / name
    before = {file: file.read_bytes() for file in folder.iterdir()}
    whole = command.json("check", model)
    assert command("check", model, "--resume", folder, "--max-states", 600) == 20
    assert "searching again" in command.err
    resumed = command.json("check", model, "--resume", folder)
    assert "resuming from" in command.err
    assert all(
        resumed[key] == whole[key] for key in ("verdict", "distinct", "transitions", "depth")
    )
    assert {file: file.read_bytes() for file in before} == before


@pytest.mark.release
@pytest.mark.parametrize("release", ["7604aed"])
@pytest.mark.parametrize("name", ["memory", "spill", "cluster", "shipped"])
def test_resume_with_the_same_search_rules(name, project, command):
    folder = project / "checkpoints" / name
    before = {file: file.read_bytes() for file in folder.iterdir()}
    check = ("check", "two-phase-commit" if name == "shipped" else "counters.py")
    whole = command.json(*check, "--checkpoint", "new")
    mode = ("--spill", "scratch") if name in ("spill", "cluster") else ()
    resumed = command.json(*check, *mode, "--resume", folder)
    if name != "shipped":  # An edit of a shipped model outdates its checkpoints.
        assert ("searching again" in command.err) == (REVISION != 2)
    for key in ("verdict", "distinct", "transitions", "depth", "properties"):
        assert resumed[key] == whole[key]
    assert {file: file.read_bytes() for file in before} == before


@pytest.mark.release
@pytest.mark.parametrize("release", ["0b7b5c48"])
@pytest.mark.parametrize(
    ("name", "model", "mode"),
    [
        ("memory", "counters.py", ()),
        ("spill", "counters.py", ("--spill", "scratch")),
        ("shipped", "two-phase-commit", ()),
    ],
)
def test_a_checkpoint_of_0_3_0_resumes_without_starting_again(name, model, mode, project, command):
    folder = project / "checkpoints" / name
    whole = command.json("check", model, "--checkpoint", "new")
    stored = command.json("check", model, "--depth", 6 if name == "shipped" else 8)["distinct"]
    # A search that starts again stops at this limit before it has as many states.
    assert (
        command.json("check", model, *mode, "--resume", folder, "--max-states", 1)["distinct"]
        >= stored
    )
    resumed = command.json("check", model, *mode, "--resume", folder)
    assert not (folder / "restarted").exists()
    for key in ("verdict", "distinct", "transitions", "depth", "properties"):
        assert resumed[key] == whole[key]


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "released"),
    [
        ("raft", "451b9bbeb73594627270cfe0b24c51ab4d235315b6b6005774a377ce8c8318a4"),
        ("kafka", "f064d743e594a89cde3d9d6d1ff2bc887de4ab3a48ee94ef04ae7594f7ba83ec"),
        ("kafka-isr", "b1573b99888441a001943c1aaa3192a0a1dbf789a1395fd5aa9da922cc96a18a"),
        ("raft-membership", "309673b50fcb59f3e4831a2ac4393f1dbe998347c453eafb13c821b5a2115ada"),
        ("etcd-locks", "24ba5ef9e3762400dd287c4157763cfc69821f1cfaeb7e28dca90fc5ed6ad7df"),
    ],
)
def test_an_edit_with_the_same_transitions_outdates_no_checkpoint(model, released):
    """If this fails after an edit of a model's code, see "Edit a model" in CONTRIBUTING.md."""
    protocol = find(model).protocol
    code = ReleasedCode(protocol, {})
    (name,) = [name for name in code.digests() if name.endswith(protocol.__module__)]
    assert code.find_change({name: [released]}) is None
    assert code.find_change({name: [released[::-1]]}) == protocol.__module__


@pytest.mark.parametrize(
    ("module", "released", "is_compatible"),
    [
        ("model", "11c457e87b198dda79d99a924bb6c100acba19479527ba13f581f262d773f055", True),
        ("rules", "5db3c191bacad348570fe30a70e3507011c1e355433f2bc54b112ec90fda1c8f", True),
        ("publishing", "f9132b824fe08bb87d050868a43f41a03c793e24cc4522ba4f7f6b9247228428", False),
    ],
)
def test_only_the_corrected_module_of_zen_outdates_a_checkpoint(module, released, is_compatible):
    code = ReleasedCode(find("elasticsearch").protocol, {})
    change = code.find_change({f"splitbrain:splitbrain.models.elasticsearch.{module}": [released]})
    assert (change is None) == is_compatible


@pytest.mark.release
@pytest.mark.parametrize(
    ("release", "name", "model"),
    [
        ("eba818e2", "raft", "raft"),
        ("eba818e2", "paxos", "paxos"),
        ("8ef3e11b", "raft", "raft"),
        ("8ef3e11b", "paxos", "paxos"),
        ("894fc0d9", "memory", "counters.py"),
        ("894fc0d9", "raft", "raft"),
        ("894fc0d9", "paxos", "paxos"),
        ("b48d6fca", "selecting", "selecting.py"),
        ("b48d6fca", "raft", "raft"),
        ("b48d6fca", "kafka", "kafka"),
        ("b48d6fca", "refinement", "transaction_commit.py"),
        ("8e0d6be5", "election", "elections.py:Durable"),
        ("8e0d6be5", "raft", "raft"),
        ("1785a50b", "lossy", "notices.py:SafeRestarting"),
        ("1785a50b", "subclass", "subclasses.py:SafeBully"),
        ("1785a50b", "raft", "raft"),
        ("a75c0728", "abrupt", "broadcast.py:Safe"),
        ("a75c0728", "raft", "raft"),
    ],
)
def test_a_checkpoint_since_0_4_0_resumes_without_starting_again(name, model, project, command):
    folder = project / "checkpoints" / name
    check = ("check", model, "--depth", 6)
    resumed = command.json(*check, "--resume", folder)
    whole = command.json(*check)
    assert not (folder / "restarted").exists()
    assert (resumed["distinct"], resumed["transitions"]) == (
        whole["distinct"],
        whole["transitions"],
    )


@pytest.mark.release
@pytest.mark.parametrize(
    ("release", "name", "model"),
    [
        ("eba818e2", "elasticsearch", "elasticsearch"),
        ("8ef3e11b", "elasticsearch", "elasticsearch"),
        ("894fc0d9", "elasticsearch", "elasticsearch"),
        # The process that wrote these had loaded that model too, so they list its files.
        ("8ef3e11b", "memory", "counters.py"),
        ("8ef3e11b", "refinement", "transaction_commit.py"),
    ],
)
def test_a_checkpoint_of_a_corrected_model_starts_again(name, model, project, command):
    """In these releases, a master of Elasticsearch did not hear the nodes that have no master."""
    check = ("check", model, "--depth", 6)
    resumed = command.json(*check, "--resume", project / "checkpoints" / name)
    assert "searching again" in command.err
    assert resumed["distinct"] == command.json(*check)["distinct"]
