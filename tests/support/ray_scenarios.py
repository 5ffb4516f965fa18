"""Searches on a real Ray. tests/table/shards/test_ray.py runs each in namespaces of its own."""

import os
import shutil
import signal
import sys
from pathlib import Path
from threading import Event

import attrs
import pytest

import splitbrain
from benchmarks.models.raft_election import RaftElection
from benchmarks.models.two_phase import TwoPhase
from splitbrain import Environment
from splitbrain.errors import UsageError
from splitbrain.search.api import Limits
from splitbrain.search.checkpoints.sharding import Sharding
from splitbrain.table.shards.coordinator import Coordinator
from splitbrain.table.shards.ray_session import ray_session
from tests.support.isolated_ray import cluster_of, isolated
from tests.support.sharded import SHARDS, in_memory, policy
from tests.support.table_samples import ALL, Drawn, Question, told

MODEL = RaftElection(max_term=2, broken=True)
BROKEN = Question(MODEL, MODEL.environment, MODEL.properties[:1])


def on_ray(question, address, *disturbances, **changes):
    """Search, and apply each disturbance to the fleet in the middle of another level."""
    pending, commit, levels = list(disturbances), Coordinator._commit, []

    def disturb_and_commit(self, waves):
        levels.append(self.place.level)
        if pending and levels.count(self.place.level) == 2:
            pending.pop(0)(self.fleet)
        commit(self, waves)

    sharding = Sharding(cluster=address, threshold=20, task_size=256)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Coordinator, "_commit", disturb_and_commit)
        found = told(attrs.evolve(question, sharding=sharding, **changes).tables())
    assert levels and not pending
    return found


def kill_worker(fleet):
    import ray

    os.kill(ray.get(fleet._actors[-1].__ray_call__.remote(lambda _: os.getpid())), signal.SIGKILL)


def embedded(directory):
    found = on_ray(BROKEN, "local", kill_worker, workers=2, checkpoints=policy(BROKEN, directory))
    assert found["runs"] and found == in_memory(BROKEN)


def lost_node(directory):
    with cluster_of(1, 1, 1) as cluster:
        assert on_ray(BROKEN, cluster.address, kill_worker)["stopped"].kind == "cluster"

        def kill_node(fleet):
            assert len(fleet._actors) == 3
            cluster.remove_node(next(iter(cluster.worker_nodes)), allow_graceful=False)

        def count_hosts(fleet):
            assert len(fleet._actors) == 2

        steps, saved = (kill_node, count_hosts), policy(BROKEN, directory)
        assert on_ray(BROKEN, cluster.address, *steps, checkpoints=saved) == in_memory(BROKEN)


def shard_counts(directory):
    import ray

    from splitbrain.table.shards import ray_fleet

    # Calls share more values than they can return.
    ray_fleet.RETURNS_PER_THREAD = 0
    drawn = Question(
        Drawn(nodes=2, seed=2), Environment(), ALL, limits=Limits(states=600), symmetry=True
    )
    with cluster_of(1) as cluster:
        ray.init(cluster.address)
        for shards in SHARDS:
            if missing := shards - int(ray.cluster_resources()["CPU"]):
                cluster.add_node(num_cpus=missing)
            for question in (BROKEN, drawn):
                assert on_ray(question, "auto") == in_memory(question)
        assert ray.is_initialized()
        ray.shutdown()


def rejected_clusters(directory):
    for address in ("auto", "127.0.0.1:6379"):
        with pytest.raises(UsageError, match="cannot connect to Ray"):
            on_ray(BROKEN, address)
    other = directory / "splitbrain"
    shutil.copytree(Path(splitbrain.__file__).parent, other, ignore=lambda *_: ["__pycache__"])
    (other / "table" / "shards" / "__init__.py").write_text("# Another version.\n")
    os.environ["PYTHONPATH"] = f"{directory}:{os.environ.get('PYTHONPATH', '')}"
    with cluster_of(1) as cluster, pytest.raises(UsageError, match="has another version"):
        on_ray(BROKEN, cluster.address)


def interrupted(directory):
    model, options = TwoPhase(nodes=8), {"properties": ("consistent",), "reduce": False}
    commit = Coordinator._commit

    def commit_and_signal(self, waves):
        commit(self, waves)
        signal.raise_signal(signal.SIGTERM)

    # `check` sends the signal again, which would end this process.
    signal.signal(signal.SIGTERM, lambda *_: None)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Coordinator, "_commit", commit_and_signal)
        found = splitbrain.check(model, cluster="local", checkpoint=directory, **options)
    assert found.report.exit_code == 130
    found = splitbrain.check(model, spill=directory, resume=directory, **options)
    assert (found.verdict, found.distinct) == ("holds", 6**8 + 4**8 + 2**8)


def imported_before(directory):
    import ray
    from ray._private import services

    # This stands for the address of a network interface, which the namespace does not have.
    services.node_ip_address_from_perspective = lambda address=None: "127.0.0.2"
    with ray_session("local", 1):
        assert [node["NodeManagerAddress"] for node in ray.nodes()] == ["127.0.0.1"]
    assert services.get_node_ip_address() == "127.0.0.2"


def working_directory(directory):
    import ray

    os.chdir(directory)
    with ray_session("local", 1):
        assert Path.cwd() == directory
        module_path = ray.get(ray.remote(lambda: list(map(os.path.abspath, sys.path))).remote())
    assert module_path and str(directory) not in module_path


def out_of_memory(directory):
    # Ray's memory monitor now ends every worker.
    os.environ.update(RAY_memory_usage_threshold="0.001", RAY_memory_monitor_refresh_ms="10")
    sharding = Sharding(cluster="local", threshold=20, task_size=256)
    question = attrs.evolve(BROKEN, sharding=sharding, checkpoints=policy(BROKEN, directory))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Coordinator, "_commit", lambda self, waves: wait_for_death(self.fleet))
        stopped = told(question.tables())["stopped"]
    assert stopped.kind == "memory", stopped
    resumed = attrs.evolve(sharding, cluster=None, spill=directory)
    saved = policy(BROKEN, directory, resume=True)
    assert told(attrs.evolve(BROKEN, sharding=resumed, checkpoints=saved).tables()) == in_memory(
        BROKEN
    )


def wait_for_death(fleet):
    fleet._gather([fleet._actors[0].__ray_call__.remote(lambda _: Event().wait())])


if __name__ == "__main__":
    with isolated():
        globals()[sys.argv[1]](Path(sys.argv[2]))
