from splitbrain import check
from splitbrain.models.raft.model import Raft

report = check(Raft(terms=1), crashes=1, properties=("election_safety",))
report.assert_holds()
print(report.verdict, report.distinct, report.complete)
