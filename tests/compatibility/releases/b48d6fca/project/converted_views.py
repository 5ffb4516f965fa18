"""An adapter whose properties rely on how the data in its view are converted."""

from collections import deque
from typing import Any

from attrs import frozen

from splitbrain import FrozenDict, Id, Implementation, invariant, timeout


@frozen
class View:
    id: Id
    owns: bool
    jobs_as_set: frozenset[tuple[str, int]]
    jobs_as_tuple: tuple
    jobs_as_any: Any
    jobs_as_dict: dict[str, int]
    jobs_as_frozen_dict: FrozenDict[str, int]
    log: tuple
    queue: list[int]
    tags: frozenset[str]
    owner: Id | None
    owner_name: str
    owner_as_any: Any
    load: float
    load_as_text: str
    load_as_any: Any
    payload: bytes


def owners(views):
    return [view for view in views if view.owns]


@invariant
def mappings_are_pairs(views):
    pairs = frozenset({("backup", 1)})
    return all(v.jobs_as_set == v.jobs_as_tuple == v.jobs_as_any == pairs for v in owners(views))


@invariant
def nested_mappings_are_pairs(views):
    return all(("backup", 1) in view.log[0] for view in owners(views))


@invariant
def declared_mappings_convert_back(views):
    jobs = {"backup": 1}
    return all(dict(v.jobs_as_dict) == dict(v.jobs_as_frozen_dict) == jobs for v in owners(views))


@invariant
def declared_mappings_contain_pairs(views):
    return all(("backup", 1) in view.jobs_as_dict for view in owners(views))


@invariant
def declared_mappings_yield_pairs(views):
    return all(count == 1 for view in views for _, count in view.jobs_as_dict)


@invariant
def sequences_are_immutable(views):
    return all(view.queue == (1, 2) and view.tags == {"a", "b"} for view in views)


@invariant
def only_declared_names_are_ids(views):
    return all(v.owner == v.id and v.owner_name == v.owner_as_any == str(v.id) for v in views)


@invariant
def floats_are_text(views):
    return all(view.load_as_text == view.load_as_any == "0.5" for view in views)


@invariant
def declared_floats_convert_back(views):
    return all(float(view.load) == 0.5 for view in views)


@invariant
def bytes_are_text(views):
    return all(view.payload == "b'x'" for view in views)


@invariant
def one_owner(views):
    return sum(("backup", 1) in view.jobs_as_any for view in views) <= 1


class Worker(Implementation):
    properties = [
        mappings_are_pairs,
        nested_mappings_are_pairs,
        declared_mappings_convert_back,
        sequences_are_immutable,
        only_declared_names_are_ids,
        floats_are_text,
        declared_floats_convert_back,
        bytes_are_text,
    ]

    def __init__(self, id, peers, disk, send):
        self.others = peers
        self.post = send
        self.jobs = {}

    @timeout(when=lambda self: not self.jobs)
    def take(self):
        self.jobs["backup"] = 1
        self.post(self.others[0], "taken")

    def receive(self, src, message):
        pass

    def view(self):
        return View(
            id=self.id,
            owns=bool(self.jobs),
            jobs_as_set=self.jobs,
            jobs_as_tuple=self.jobs,
            jobs_as_any=self.jobs,
            jobs_as_dict=self.jobs,
            jobs_as_frozen_dict=FrozenDict(self.jobs),
            log=[self.jobs],
            queue=deque([1, 2]),
            tags=["b", "a"],
            owner=self.id,
            owner_name=self.id,
            owner_as_any=self.id,
            load=0.5,
            load_as_text=0.5,
            load_as_any=0.5,
            payload=b"x",
        )


class TwoOwners(Worker):
    properties = [one_owner]


class PairsDespiteTheAnnotation(Worker):
    properties = [declared_mappings_contain_pairs, declared_mappings_yield_pairs]
