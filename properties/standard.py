"""Ready sets of properties, for the `properties` of a model or an implementation."""

from splitbrain.properties import commit, election, replication

#: For a `LeaderView` with `leads`, `term` and `voted`.
ELECTION = (
    election.election_safety,
    election.one_leader_per_term,
    election.one_vote_per_term,
    election.terms_never_fall,
)

#: For a `LogView` with `leads`, `term`, `log`, `committed` and `version` (the commit index).
RAFT = (
    election.election_safety,
    election.terms_never_fall,
    replication.leader_append_only,
    replication.log_matching,
    replication.leader_completeness,
    replication.state_machine_safety,
    replication.committed_entries_are_durable,
    commit.applied_versions_never_fall,
)
