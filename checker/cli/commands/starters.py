"""The files that `splitbrain new` writes. Names and texts are templates for `str.format`."""

from collections.abc import Mapping
from typing import NamedTuple


class Starter(NamedTuple):
    """A starting point that runs as generated."""

    #: The text of each file, by its name.
    files: Mapping[str, str]
    #: The command to try first.
    command: str = "splitbrain check {name}.py"
    #: The packages that it needs, whose names its files must not take.
    imports: tuple[str, ...] = ()


MODEL = '''\
"""{title}: describe the algorithm here, and cite its source.

Each node asks all others for their vote, and leads with the votes of a majority.

    splitbrain check {name}.py
    splitbrain check {name}.py --deep

Your own algorithm may also need these, from splitbrain:

    self.processes()                     all ids, in order; an id never equals an int
    FrozenDict                           a mapping in a state: s.store | {{key: value}}
    @timeout(limit=lambda s: s.term < 2) a bound on whatever grows
    @request                             a client's request, on (self, s), with --requests 1
    @upon(Suspect)                       a peer has failed, on (self, s, peer), with --detector perfect
    terms: int = bound(2)                a parameter of the model that --deep may raise
    @tolerates                           see "What a model tolerates" in docs/authors/deep-check.md
    @invariant                           a property of (views), or of (views, world) to see the faults
    @at_rest                             a goal: "Goals during an outage" in docs/authors/properties.md
"""

from attrs import evolve, frozen

from splitbrain import Environment, Id, Outcome, Outcomes, Protocol, Send, durable, timeout, to, upon
from splitbrain.properties.election import a_leader_is_elected, one_leader
from splitbrain.properties.views.leaders import LeaderView


@frozen
class AskVote:
    """A vote request."""


@frozen
class Vote:
    """A granted vote."""


@frozen
class Node:
    id: Id
    #: Durable: it survives a crash.
    voted: Id | None = durable(None)
    votes: frozenset[Id] = frozenset()


@frozen
class {title}(Protocol[Node]):
    # A crash or a partition may lose messages, and a crash may stop a broadcast halfway. Write
    # links="reliable" if your transport resends messages.
    environment = Environment(links="lossy", crash_mode="abrupt")
    properties = (one_leader, a_leader_is_elected)

    def initial(self, id: Id) -> Node:
        return Node(id)

    @timeout(when=lambda s: s.voted is None)
    def campaign(self, s: Node) -> Outcomes:
        """Vote for itself and request the other votes."""
        s = evolve(s, voted=s.id, votes=frozenset({{s.id}}))
        return Outcome(s, to(self.others(s), AskVote()))

    @upon(AskVote)
    def ask_vote(self, s: Node, msg: AskVote, src: Id) -> Outcomes:
        """Grant the vote to the first candidate."""
        if s.voted is not None:
            return Outcome(s)
        return Outcome(evolve(s, voted=src), [Send(src, Vote())])

    @upon(Vote)
    def vote(self, s: Node, msg: Vote, src: Id) -> Outcomes:
        """Count the vote."""
        return Outcome(evolve(s, votes=s.votes | {{src}}))

    def view(self, s: Node) -> LeaderView:
        return LeaderView(id=s.id, leads=2 * len(s.votes) > self.nodes)
'''

MODEL_TEST = '''\
"""The properties of {title} hold, and survive the faults that it tolerates."""

from {name} import {title}

from splitbrain import deep_check


def test_default_properties():
    deep_check({title}()).assert_passes()
'''

LOCK = '''\
"""{title}: a job that runs on one machine at a time. Replace the body of main with your lock.

pip install 'splitbrain[locks]'
splitbrain check {name}.py
"""

import time

from splitbrain import Contenders
from splitbrain.stores import Redis

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end"


class {title}(Contenders):
    stores = {{"redis": Redis()}}
    # True if the work is never to run again once it is done, as with a migration.
    runs_once = False
    # The seconds for which the lock may be unused while a contender waits. Allow for your lease and
    # for your longest sleep between attempts. Without this line, there is no deadline.
    takeover = 8

    def main(self, node):
        # Import your application here, and not at the top of this file or of its test. Only inside
        # main do its connections lead to the simulated store, instead of your real server.
        # from myapp.jobs import run_job

        r = node.redis(socket_timeout=1)
        while not r.set("job", node.name, nx=True, ex=4):
            time.sleep(1)
        # In this block the process relies on being the only one. The sleep stands for the work.
        with node.holding():
            time.sleep(2)
        r.eval(RELEASE, 1, "job", node.name)
'''

POSTGRES_LOCK = '''\
"""{title}: a job that runs on one machine at a time. Replace the body of main with your lock.

sudo apt install postgresql
pip install 'splitbrain[locks]' 'psycopg[binary]'
splitbrain check {name}.py
"""

import time

from splitbrain import Contenders
from splitbrain.stores import Postgres


class {title}(Contenders):
    # If your lock needs tables, write Postgres("CREATE TABLE ...").
    stores = {{"db": Postgres()}}
    # True if the work is never to run again once it is done, as with a migration.
    runs_once = False
    # The seconds for which the lock may be unused while a contender waits. Allow for your timeouts and
    # for your longest sleep between attempts. Without this line, there is no deadline.
    takeover = 4

    def main(self, node):
        # Import your application here, and not at the top of this file or of its test. Only inside
        # main do its connections lead to the simulated store, instead of your real server.
        import psycopg

        # Every address leads to a private server. The lock ends with this connection.
        with psycopg.connect("postgresql://app@db.invalid/app", autocommit=True) as connection:
            connection.execute("SELECT pg_advisory_lock(hashtext('job'))")
            # In this block the process relies on being the only one. The sleep stands for the work.
            with node.holding():
                time.sleep(2)
'''

LOCK_TEST = '''\
"""No single fault shows a bug in {title}.

pytest runs the top of this file, of {name}.py and of conftest.py before splitbrain can guard them.
Code that they import can reach a real server, so import your application only inside main.
"""

from {name} import {title}


def test_each_fault():
    {title}().check_faults().assert_holds()
'''

MODEL_STARTER = Starter({"{name}.py": MODEL, "test_{name}.py": MODEL_TEST})
#: The starter of a lock for each value of `--store`.
LOCKS = {
    "postgres": Starter(
        {"{name}.py": POSTGRES_LOCK, "test_{name}.py": LOCK_TEST}, imports=("psycopg",)
    ),
    "redis": Starter({"{name}.py": LOCK, "test_{name}.py": LOCK_TEST}, imports=("redis",)),
}
#: The starter for each value of `--adapter` that is not a project.
ADAPTERS = {"lock": LOCKS["redis"]}
