"""The goal of the membership adapter for etcd's raft. This needs no Go."""

import sys
from runpy import run_path

import pytest

from splitbrain import ids
from tests.support.places import ROOT

STORE = ROOT / "examples/implementations/etcd_raft/store"
N1, N2, N3 = ids("n", 3)


@pytest.mark.parametrize(
    ("joint", "result"),
    [
        (N1, "the configuration is still joint at n1"),
        (N2, "the configuration is still joint at n2"),
        pytest.param(N3, True, id="a removed leader may stay joint"),
    ],
)
def test_the_members_must_leave_a_joint_configuration(monkeypatch, joint, result):
    monkeypatch.syspath_prepend(STORE)
    adapter = run_path(str(STORE / "membership.py"))
    del sys.modules["etcd_store"]
    views = [
        adapter["MemberView"](
            id=id,
            leads=id != N2,
            term=1 if id == N3 else 2,
            voters=frozenset({N1, N2}),
            outgoing=frozenset({N1, N2, N3} if id == joint else ()),
        )
        for id in (N1, N2, N3)
    ]
    assert adapter["EtcdMembership"].recovery.goal(views) == result
