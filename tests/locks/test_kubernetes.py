"""The Kubernetes store under the real client."""

import threading
from datetime import UTC, datetime
from functools import partial

import pytest

from splitbrain.errors import ModelError
from splitbrain.stores import Kubernetes
from tests.locks.support import program, run_alone, violations

STORES = {"api": Kubernetes()}


@pytest.fixture
def client():
    return pytest.importorskip("kubernetes.client")


def test_writes_use_optimistic_concurrency(client):
    def status(method, *arguments, **options):
        try:
            method(*arguments, **options)
        except client.ApiException as error:
            return error.status
        return 200

    def main(node):
        api = client.CoordinationV1Api(node.api())
        body = {"metadata": {"name": "job"}, "spec": {"holderIdentity": "a"}}
        body["spec"]["renewTime"] = datetime.now(UTC)
        assert status(api.read_namespaced_lease, "job", "x") == 404
        first = api.create_namespaced_lease("x", body)
        assert status(api.create_namespaced_lease, "x", body) == 409
        assert status(api.replace_namespaced_lease, "job", "x", body) == 422
        assert api.replace_namespaced_lease("job", "x", first) == first
        second = api.patch_namespaced_lease("job", "x", {"spec": {"leaseTransitions": 1}})
        assert status(api.replace_namespaced_lease, "job", "x", first) == 409
        stale = {"preconditions": {"resourceVersion": first.metadata.resource_version}}
        assert status(api.delete_namespaced_lease, "job", "x", body=stale) == 409
        assert status(api.delete_namespaced_lease, "job", "x") == 200
        assert status(api.replace_namespaced_lease, "job", "x", second) == 409
        return second.spec.holder_identity, second.spec.lease_transitions

    assert run_alone(main, STORES) == ("a", 1)
    assert client.Configuration._default is None


def test_a_list_is_refused(client):
    with pytest.raises(ModelError, match=r"test_kubernetes\.py:.* does not simulate"):
        run_alone(
            lambda node: client.CoordinationV1Api(node.api()).list_namespaced_lease("x"), STORES
        )


@pytest.mark.release
def test_the_elector_survives_an_outage_unless_its_deadline_exceeds_the_lease(client):
    from kubernetes.leaderelection import electionconfig, leaderelection
    from kubernetes.leaderelection.resourcelock.leaselock import LeaseLock

    def main(node, renew_deadline, timeout=0.2):
        def work():
            with node.holding():
                threading.Event().wait()

        node.api()
        lock = LeaseLock("job", "x", node.name)
        for name in ("read_namespaced_lease", "replace_namespaced_lease"):
            method = getattr(lock.api_instance, name)
            setattr(lock.api_instance, name, partial(method, _request_timeout=timeout))
        config = electionconfig.Config(lock, 4, 2, 1, work, None)
        config.renew_deadline = renew_deadline
        leaderelection.LeaderElection(config).run()

    correct = program(lambda node: main(node, 2), STORES, seconds=10)
    assert correct.calibration.timing.lease_ms == 4000
    assert violations(correct, outages=1) == {}
    wrong = program(lambda node: main(node, 6), STORES, seconds=10)
    assert list(violations(wrong, outages=1)) == ["exclusive"]
    # The library sets no timeout.
    hanging = program(lambda node: main(node, 2, None), STORES, seconds=10)
    assert list(violations(hanging, outages=1)) == ["exclusive"]
