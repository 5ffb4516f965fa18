"""Converts a Kubernetes workload to containers."""

import re
from collections.abc import Callable, Collection, Iterator
from functools import partial

from attrs import evolve

from splitbrain.configuration.container import Container
from splitbrain.configuration.diagnostics import Diagnostic, InputError, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.declarations import (
    argument,
    collecting,
    expand_replicas,
    mark_placeholders,
)
from splitbrain.configuration.platforms.kubernetes import keys
from splitbrain.configuration.platforms.kubernetes.environment import ContainerEnvironment
from splitbrain.configuration.platforms.kubernetes.index import Index
from splitbrain.configuration.platforms.kubernetes.objects import AUTOSCALERS, Object
from splitbrain.configuration.platforms.kubernetes.pod import Pod
from splitbrain.configuration.platforms.kubernetes.rollouts import (
    max_unavailable,
    with_probes,
)
from splitbrain.configuration.platforms.kubernetes.volumes import mount_of, use_unmounted
from splitbrain.configuration.pods import unordered
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Guess, Setting, Workload
from splitbrain.traces.characters import printable

_HOOKS = (("lifecycle", "postStart"), ("startupProbe",), ("livenessProbe",), ("readinessProbe",))


def containers_of(
    item: Object,
    workload: Workload,
    index: Index,
    namespaces: Collection[str],
    inherited: tuple[Diagnostic, ...],
) -> Iterator[Container]:
    """Yield the containers of every pod. Raises InputError if the workload has none."""
    bare = item.tree.entries.keys() <= {"apiVersion", "kind", "metadata", "status"}
    if bare and (item.kind != "StatefulSet" or item.tree.get("status")):
        return  # A test's assertion or a patch of metadata.
    _require_images(item, workload.name)
    unknown = [*inherited, *item.unknown, *_unknown_keys(item)]
    counts: list[Setting | None] = [None]
    start = 0
    with collecting(unknown):
        start = _first_ordinal(item)
        counts = _counts(item, index)
    with collecting(unknown):
        _reject_legacy_init(item)
    services = [other for other in index.attached.get(item, ()) if other.kind == "Service"]
    balanced = {s.name for s in services if s.tree.get("spec", "clusterIP").text != "None"}
    absent_service = _absent_service(item, index) if services else ""
    probed = partial(with_probes, item=item, services=services, pods=len(counts))
    # A construct that was not applied may raise a count of zero.
    if not counts and not unknown:
        return
    for ordinal, count in enumerate(counts or [None], start):
        numbered = item.kind == "StatefulSet" and count and not count.missing
        pod = Pod(item, index, ordinal if numbered else None)
        aliases = frozenset(alias.lower() for alias in pod.aliases(namespaces))
        replica = evolve(
            workload,
            replicas=count,
            notes=(*workload.notes, *_image_streams(item, index)),
            hostname=pod.hostname,
            aliases=aliases,
            host=printable(pod.host),
            private_network=pod.spec.get("hostNetwork").text in ("", "false"),
            absent_service=absent_service,
            max_unavailable=max_unavailable(item.tree.get("spec")),
            unordered=unordered(item.tree.get("spec")),
            balanced=frozenset(a for a in aliases if a.partition(".")[0] in balanced),
        )
        yield from _pod_containers(pod, replica, unknown, probed)


def _require_images(item: Object, name: str) -> None:
    """Raise InputError unless a workload has containers, each with an image."""
    spec = item.pod.get("spec")
    containers = spec.get("containers").elements
    if not containers or not all(container.get("image").text for container in containers):
        raise InputError(
            spec.place,
            f"the {item.kind} {name} lacks containers or an image",
            "If this is a patch, list it in a kustomization.",
        )


def _absent_service(item: Object, index: Index) -> str:
    """Return a workload's `serviceName` if it is known and no Service has that name, or ""."""
    governing = item.tree.get("spec", "serviceName")
    return "" if governing.missing or index.named("Service", governing.text) else governing.text


def _unknown_keys(item: Object) -> Iterator[Diagnostic]:
    yield from keys.OBJECT.check(item.tree)
    yield from keys.POD.check(item.pod.get("spec"))
    if item.kind != "Pod":
        yield from keys.WORKLOAD.check(item.tree.get("spec"))
        yield from keys.TEMPLATE.check(item.pod)


def _image_streams(item: Object, index: Index) -> Iterator[Guess]:
    """OpenShift replaces an image by a trigger, or may find its name among the image streams."""
    triggers = item.tree.get("spec", "triggers").elements
    triggered = item.tree.get("metadata", "annotations", "image.openshift.io/triggers") or any(
        trigger.get("type").text == "ImageChange" for trigger in triggers
    )
    for container in item.pod.get("spec", "containers").elements:
        name = container.get("image").text.partition(":")[0]
        if triggered or index.named("ImageStream", name):
            yield Guess(
                f"no image stream replaces the image {printable(name)}", "kubernetes/image-stream"
            )


def container_count(item: Object, index: Index) -> int:
    """Return the number of containers that an object expands to."""
    per_pod = sum(
        len(item.pod.get("spec", key).elements) for key in ("containers", "initContainers")
    )
    try:
        return per_pod * len(_counts(item, index))
    except InputError:
        return per_pod


def _reject_legacy_init(item: Object) -> None:
    for key, value in item.pod.get("metadata", "annotations").entries.items():
        if key.endswith("kubernetes.io/init-containers") and "volumeMounts" in value.text:
            raise UnknownValueError(
                value.place,
                "init containers in an annotation are not applied",
                "Use spec.initContainers.",
            )


def _first_ordinal(item: Object) -> int:
    start = item.tree.get("spec", "ordinals", "start")
    if start and not re.fullmatch(r"[0-9]{1,9}", start.text):
        raise InputError(start.place, "ordinals.start must be a non-negative integer")
    return int(start.text or 0)


def _counts(item: Object, index: Index) -> list[Setting | None]:
    if item.kind == "DaemonSet":
        return [None]
    count = item.tree.get("spec", "parallelism" if item.kind == "Job" else "replicas")
    scalers = [other for other in index.attached.get(item, ()) if other.kind in AUTOSCALERS]
    for scaler in scalers:
        scaler.require_known()
        spec = scaler.tree.get("spec")
        least = spec.get("minReplicas") or spec.get("minReplicaCount")
        count = spec.get("maxReplicas") or spec.get("maxReplicaCount")
        if (
            not count
            or least.text != count.text
            or len(scalers) > 1
            or spec.get("idleReplicaCount")
        ):
            reason = f"the load that the autoscaler {printable(scaler.name)} measures"
            return [Setting("replicas", "${replicas}", count.place, (reason,))]
    return expand_replicas(count, item.tree.place)


def _pod_containers(
    pod: Pod,
    workload: Workload,
    unknown: list[Diagnostic],
    probed: Callable[[Workload, Tree], Workload],
) -> Iterator[Container]:
    use_unmounted(pod)
    init: list[Container] = []
    for tree in pod.spec.get("initContainers").elements:
        container = _container(tree, pod, probed(workload, tree), [])
        if tree.get("restartPolicy").text == "Always":
            yield evolve(container, init=tuple(init), unknown=(*unknown, *container.unknown))
        init.append(evolve(container, one_shot=True))
    for tree in pod.spec.get("containers").elements:
        container = _container(tree, pod, probed(workload, tree), list(unknown))
        yield evolve(container, init=tuple(init), one_shot=pod.owner.kind.endswith("Job"))


def _container(tree: Tree, pod: Pod, workload: Workload, unknown: list[Diagnostic]) -> Container:
    unknown += keys.CONTAINER.check(tree)
    environment = ContainerEnvironment(pod)
    entrypoint = command = None
    mounts = []
    hooks = []
    with collecting(unknown):
        environment.read(tree)
    with collecting(unknown):
        entrypoint, command = (
            tuple(argument(environment.expand(word), key) for word in tree.get(key).elements)
            or None
            for key in ("command", "args")
        )
        for path in _HOOKS:
            if words := tree.get(*path, "exec", "command").elements:
                hooks.append(tuple(argument(word, path[-1]) for word in words))
    for entry in tree.get("volumeMounts").elements:
        with collecting(unknown):
            mounts.append(mount_of(entry, environment))
    image = tree.get("image").setting("image")
    stop = tree.get("lifecycle", "preStop", "exec", "command").elements
    return Container(
        evolve(workload, assigned_variables=frozenset(environment.assigned)),
        image=mark_placeholders(
            evolve(image, missing=tuple(re.findall(r"\$[{(]?(\w+)", image.text)))
        ),
        entrypoint=entrypoint,
        command=() if entrypoint and not command else command,
        environment=dict(environment.settings()),
        working_directory=tree.get("workingDir").text,
        mounts=tuple(mounts),
        hooks=tuple(hooks),
        storage=Storage("ephemeral", "the pod's own file system", tree.place),
        unknown=tuple(dict.fromkeys(unknown)),
        unknown_environment=tuple(environment.unread),
        before_stop=tuple(Setting("preStop", word.text, word.place) for word in stop),
    )
