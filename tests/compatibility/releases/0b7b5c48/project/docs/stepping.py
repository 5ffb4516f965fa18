from splitbrain import Simulation
from splitbrain.models.raft.model import Raft, RequestVote, Vote

sim = Simulation(Raft(), properties=["one_leader"], partitions=1)
sim.timeout("n1")
sim.deliver(RequestVote, to="n2")
sim.deliver(Vote, to="n1")
assert sim.views["n1"].leads

sim.partition("n1")
sim.timeout("n2")
sim.run_until_quiescent(timers=False)
assert sim.violations == {"one_leader": "n1 and n2 both believe that they lead"}
