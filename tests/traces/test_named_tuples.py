"""People see the names of a named tuple, and files store only its items."""

import json
import pickle
from typing import NamedTuple

import pytest
from attrs import evolve, field, frozen

import splitbrain as sb
from splitbrain.traces.formats import itf, schedule
from splitbrain.traces.naming import rename
from splitbrain.traces.wording.story import story

N1, N2 = sb.ids("n", 2)


class Belief(NamedTuple):
    about: sb.Id
    dead: bool = False


@frozen
class Rumour:
    news: Belief


@frozen
class Member:
    id: sb.Id
    beliefs: tuple[Belief, ...] = (Belief(N1), Belief(N2))


@sb.invariant()
def all_alive(members):
    return not any(belief.dead for member in members for belief in member.beliefs)


@frozen
class Gossip(sb.Protocol):
    prior: Belief = field(default=Belief(N1))

    properties = (all_alive,)

    def initial(self, id):
        return Member(id)

    def clusters(self):
        for dead in (False, True):
            rumour = sb.Envelope(N2, N1, Rumour(Belief(N2, dead)))
            yield sb.Cluster(map(Member, self.processes()), [rumour])

    @sb.upon(Rumour)
    def hear(self, s, msg, src):
        return sb.Outcome(evolve(s, beliefs=(s.beliefs[0], msg.news)))


@pytest.fixture
def trace():
    return sb.check(Gossip(nodes=2)).traces["all_alive"]


def test_names_survive_a_transfer_and_other_names_for_the_lanes(trace):
    copy = rename(pickle.loads(pickle.dumps(trace)), {"n2": "b"})
    cell = story(copy).cells[-1]
    assert cell.changes == ("beliefs[1].dead: false → true",)
    assert cell.received == "← b (about b, dead true)"


@pytest.mark.parametrize("form", [schedule, itf])
def test_a_replay_restores_the_parameter_and_the_names(trace, form, tmp_path, command):
    file = tmp_path / "run"
    file.write_text(form.dump(trace), encoding="utf-8")
    assert command("replay", str(file), "--model", __file__) == 0
    assert "beliefs[1].dead" in command.out


def test_files_store_a_plain_tuple(trace):
    assert schedule.dump(trace).splitlines()[-2:] == [
        " 0  on its way: n2 → n1 Rumour(news (n2, true))",
        " 1  n1 Rumour ← n2 (news (n2, true))",
    ]
    (envelope,) = json.loads(itf.dump(trace))["states"][0]["network"]
    assert envelope["message"]["news"] == {"#tup": ["n2", True]}
