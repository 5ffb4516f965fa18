"""Each contender has its own modules, environment and connections, as a deployed process has."""

import asyncio
import gc
import os
import platform
import socket
import sys
import time
from importlib import import_module
from pathlib import Path
from textwrap import dedent

import pytest
import redis
import redis.asyncio

from splitbrain.errors import ModelError
from splitbrain.loading.registry import find
from splitbrain.locks.runtime.process import RunEndedError
from splitbrain.stores import Kubernetes, Redis
from tests.locks.support import program, run_alone, violations


@pytest.fixture
def write(tmp_path, monkeypatch):
    """A function that writes a file of the application `shop`."""

    def write(name, text=""):
        file = tmp_path / name
        file.parent.mkdir(exist_ok=True)
        file.write_text(dedent(text))
        return file

    monkeypatch.syspath_prepend(tmp_path)
    yield write
    for name in [name for name in sys.modules if name.partition(".")[0] == "shop"]:
        del sys.modules[name]


def results(function, stores=None):
    """The values that a function returns in any contender."""
    values = set()
    assert violations(program(lambda node: values.add(function(node)), stores)) == {}
    return values


@pytest.mark.parametrize("package", ["namespace", "regular", "shared"])
def test_each_process_imports_the_application_once(write, package):
    write("shop/names.py", "import uuid\nIDENTITY = uuid.uuid4()\ncalls = []")
    write("shop/jobs.py", "import time\nfrom . import names\ntime.sleep(1)\nnames.calls.append(1)")
    if package != "namespace":
        write("shop/__init__.py")
    if package == "shared":
        import_module("shop")

    def main(node):
        import shop.jobs

        time.sleep(1)
        assert import_module("shop.jobs").names.calls == [1]
        return shop.names.IDENTITY

    assert len(results(main)) == 2
    assert "shop.names" not in sys.modules


def test_a_library_outside_site_packages_is_imported_once(write):
    write("shop/__init__.py")
    write("shop-1.dist-info/RECORD", "shop/__init__.py,,")
    assert len(results(lambda node: import_module("shop"))) == 1


@pytest.mark.parametrize("is_shared", [False, True])
def test_a_note_names_a_module_from_before_the_check(write, is_shared):
    write("shop/names.py")
    write("shop/elector.py", "from . import names")
    if is_shared:
        import_module("shop.names")
    model = program(lambda node: import_module("shop.elector"))
    violations(model)
    assert ("shop.names" in "".join(model.program.input_tree.notes())) == is_shared


def test_a_module_may_use_annotations_optional_imports_and_a_log_file(write, tmp_path):
    text = """
        import contextlib, logging, queue, socket
        with contextlib.suppress(ImportError):
            import shop_local_settings
        peer: socket.socket | None = None
        jobs: queue.SimpleQueue[int]
        log = logging.getLogger("shop")
        log.addHandler(logging.FileHandler(__file__ + ".log"))
        log.error("started")
    """
    write("shop.py", text)
    assert results(lambda node: len(import_module("shop").log.handlers)) == {1}
    assert not (tmp_path / "shop.py.log").exists()


def test_a_store_returns_instances_of_the_classes_of_its_caller(write):
    write("shop.py", "from collections import namedtuple\nOwner = namedtuple('Owner', 'name')")

    def main(node):
        owner = import_module("shop").Owner
        node.db().put(owner(node.name), 1)
        return type(node.db().get()) is owner

    assert results(main) == {True}


@pytest.mark.parametrize("is_like_windows", [False, True])
def test_each_process_has_its_own_environment_and_host_name(is_like_windows, monkeypatch):
    if is_like_windows:
        monkeypatch.delattr(os, "uname", raising=False)
        monkeypatch.delattr(os, "environb", raising=False)
        monkeypatch.setattr(os, "supports_bytes_environ", False)

    def main(node):
        os.environ.setdefault("SHOP_WORKER", node.name)
        time.sleep(1)
        names = {os.getenv(name) for name in ("HOSTNAME", "POD_NAME", "SHOP_WORKER")}
        names |= {socket.getfqdn(), platform.node(), platform.uname().node}
        if hasattr(os, "uname"):
            names.add(os.uname().nodename)
        assert names == {node.name}
        return socket.gethostbyname(socket.gethostname())

    before = dict(os.environ)
    assert len(results(main)) == 2
    assert os.environ == before


@pytest.fixture
def port():
    """The port of a real server, which must get no connection."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server.getsockname()[1]
        server.setblocking(False)
        with pytest.raises(BlockingIOError):
            server.accept()


def finished(result):
    return asyncio.run(result) if asyncio.iscoroutine(result) else result


@pytest.mark.parametrize("library", [redis, redis.asyncio])
@pytest.mark.parametrize("scheme", ["redis", "rediss"])
def test_a_client_from_before_the_check_reaches_the_only_redis(library, scheme, port):
    client = library.from_url(f"{scheme}://:password@127.0.0.1:{port}/1")
    assert results(lambda node: finished(client.incr("jobs")), {"redis": Redis()}) == {1, 2}


def test_a_port_or_a_host_selects_one_of_several_stores(port):
    stores = {"first": Redis(port=port), "lock_a": Redis(port=1), "lock_b": Redis(port=1)}

    def main(node):
        redis.Redis("127.0.0.1", port).set("by", "port")
        redis.Redis("lock-b.invalid", 1).set("by", "host")
        return [getattr(node, name)().get("by") for name in stores]

    assert run_alone(main, stores) == [b"port", None, b"host"]
    with pytest.raises(ModelError, match="may be lock_a or lock_b"):
        run_alone(lambda node: redis.Redis("other.invalid", 1).get("by"), stores)


def test_another_protocol_does_not_reach_redis(port):
    with pytest.raises(ModelError, match="must not reach a real server"):
        run_alone(lambda node: socket.create_connection(("127.0.0.1", port)), {"redis": Redis()})


def test_a_note_names_the_addresses_that_share_a_store():
    model = program(lambda node: redis.Redis(f"{node.name}.invalid").get("job"), {"r": Redis()})
    violations(model)
    assert "n1.invalid:6379, n2.invalid:6379" in model.program.input_tree.notes()[-1]


def test_a_connection_of_another_process_is_an_error():
    shared = []

    def main(node):
        shared.append(socket.create_connection((node.redis.host, 6379)))
        shared[0].sendall(b"")

    with pytest.raises(ModelError, match="connection of another process"):
        results(main, {"redis": Redis()})


def test_only_finalisers_lose_a_real_address_after_the_check(port):
    run_alone(lambda node: redis.Redis("127.0.0.1", port).get("job"), {"redis": Redis()})
    errors = []

    def release():
        try:
            redis.Redis("127.0.0.1", port, socket_timeout=0.1).delete("job")
        except RunEndedError as error:
            errors.append(error)

    def locked(cycle):
        try:
            yield
        finally:
            release()

    type("Lock", (), {"__del__": lambda self: release()})()
    cycle = []
    cycle.append(locked(cycle))
    next(cycle[0])
    del cycle
    gc.collect(1)
    assert len(errors) == 2
    assert socket.getaddrinfo("127.0.0.1", port)


@pytest.mark.parametrize("loader", ["load_config", "load_incluster_config", "load_kube_config"])
def test_the_loaders_of_kubernetes_lead_to_the_store(write, loader):
    client = pytest.importorskip("kubernetes.client")
    write("shop.py", f"from kubernetes.config import {loader}\n{loader}()")

    def main(node):
        import_module("shop")
        file = Path("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
        assert file.exists()
        lease = {"metadata": {"name": node.name}}
        api = client.CoordinationV1Api()
        return api.create_namespaced_lease(file.read_text(), lease).metadata.namespace

    assert results(main, {"k8s": Kubernetes()}) == {"default"}


@pytest.mark.release
@pytest.mark.parametrize(
    "package", [pytest.param("kubernetes.aio", marks=pytest.mark.ci), "kubernetes_asyncio"]
)
def test_an_async_loader_leads_to_the_store(package):
    client = pytest.importorskip(f"{package}.client")
    config = import_module(f"{package}.config")

    async def create(name):
        await config.load_kube_config()
        async with client.ApiClient() as connection:
            api = client.CoordinationV1Api(connection)
            lease = await api.create_namespaced_lease("default", {"metadata": {"name": name}})
        return lease.metadata.name

    stores = {"k8s": Kubernetes()}
    assert results(lambda node: asyncio.run(create(node.name)), stores) == {"n1", "n2"}


@pytest.mark.release
@pytest.mark.parametrize(
    ("backend", "outcomes"),
    [
        ("django.core.cache.backends.redis.RedisCache", {True, False}),
        ("django.core.cache.backends.locmem.LocMemCache", {True}),
        ("django_redis.cache.RedisCache", {True, False}),
    ],
)
def test_only_a_django_cache_on_redis_is_shared(write, backend, outcomes, port):
    pytest.importorskip(backend.partition(".")[0])
    caches = {"default": {"BACKEND": backend, "LOCATION": f"redis://127.0.0.1:{port}"}}
    write("shop.py", f"import os\nWORKER = os.getenv('HOSTNAME')\nCACHES = {caches}")

    def main(node):
        from django.conf import settings
        from django.core.cache import cache

        os.environ["DJANGO_SETTINGS_MODULE"] = "shop"
        assert node.name == settings.WORKER
        return cache.add("job", node.name, 10)

    assert results(main, {"redis": Redis()}) == outcomes


@pytest.mark.release
@pytest.mark.parametrize(
    ("library", "decorator"),
    [
        ("celery", "shared_task"),
        ("celery", "Celery().task"),
        ("prometheus_client", "Summary('jobs', '').time()"),
    ],
)
def test_each_process_registers_its_own_functions(write, library, decorator):
    pytest.importorskip(library)
    text = f"""
        import os, time, {library}
        WORKER = os.getenv("HOSTNAME")
        @{library}.{decorator}
        def work():
            time.sleep(1)
            return WORKER
    """
    write("shop.py", text)
    assert results(lambda node: import_module("shop").work() == node.name) == {True}


@pytest.mark.release
def test_the_id_of_a_celery_app_repeats_for_one_contender():
    celery = pytest.importorskip("celery")
    assert len(results(lambda node: celery.Celery().oid)) == 2


@pytest.mark.release
def test_a_lazy_global_is_not_evaluated(write):
    text = """
        from splitbrain import Contenders
        from splitbrain.stores import Redis

        touched = []

        class Lazy:
            def __getattribute__(self, name):
                touched.append(name)
                return object.__getattribute__(self, name)

        settings = Lazy()

        class Job(Contenders):
            stores = {"redis": Redis()}

            def main(self, node):
                return settings.TIMEOUT if node.name == "n9" else None
    """
    model = find(str(write("lazy_job.py", text))).build({"nodes": 2})
    assert violations(model) == {}
    assert model.main.__globals__["touched"] == []


@pytest.mark.parametrize(("key", "count"), [("job", 2), ((b"job", 1), 2), (7, 1)])
def test_the_hash_of_text_differs_between_processes(monkeypatch, key, count):
    monkeypatch.setenv("PYTHONHASHSEED", "0")
    assert len(results(lambda node: hash(key))) == count


def test_the_application_can_fix_its_hash_seed():
    def main(node):
        os.environ["PYTHONHASHSEED"] = "0"
        return hash("job")

    assert len(results(main)) == 1


def test_a_shared_set_still_finds_its_members():
    class Name(str):
        def __hash__(self):
            return hash(str(self))

    names = {Name("job")}
    assert run_alone(lambda node: Name("job") in names)
