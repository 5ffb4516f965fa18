"""The knobs and knob values of release 34e2fff that were removed."""

from typing import Any

#: Model package -> knob -> old value -> replacement: a variant, `knob=value`, both, or nothing.
#: The first value of a removed knob was its default. A model also has the entries of its base models.
KNOBS: dict[str, dict[str, dict[Any, str]]] = {
    "bully": {
        "gen_check": {True: "", False: "IgnoresGenerations"},
        "gen_bump": {"start": "", "success": "CountsSuccesses"},
        "surrender_rule": {"lower": "", "both": "BothGiveWay"},
        "votes": {"durable": "votes=majority", "volatile": "ForgetsVote votes=majority"},
    },
    "elasticsearch": {
        "version_in_ping": {None: "", True: "RanksByVersion", False: "IgnoresVersion"},
        "version_in_fd_ping": {None: "", True: "PingsVersion", False: "HidesVersion"},
        "background": {True: "", False: "NeverPublishesUnasked"},
        "terms": {False: "", True: "WithTerms"},
        "local_elect": {
            None: "",
            True: "rejoin_on_master_gone=false",
            False: "rejoin_on_master_gone=true",
        },
        "count_joins": {None: "", True: "CountsJoins", False: "IgnoresJoins"},
        "two_phase": {None: "", True: "TwoPhases", False: "OnePhase"},
    },
    "multi_paxos": {
        "fill_holes": {True: "", False: "LeavesHoles"},
        "accept_quorum": {0: ""},
        "adopt_reported": {True: "", False: "IgnoresReported"},
        "promise_all_slots": {True: "", False: "PromisesSlotBySlot"},
        "keeps_disk": {True: "", False: "LosesDisk"},
    },
    "multi_paxos_leases": {
        "wait_for_lease_holders": {True: "", False: "ChoosesByMajority"},
        "elections_outlast_leases": {True: "", False: "ElectsWithinLease"},
    },
    "non_blocking_commit": {"forward_first": {True: "", False: "DecidesBeforeForwarding"}},
    "paxos": {
        "adopt": {"highest": "", "own": "PrefersOwnValue", "any": "AdoptsAnyValue"},
        "accept_promises": {True: "", False: "AcceptsWithoutPromise"},
        "unique_ballots": {True: "", False: "SharesNumbers"},
        "forgets": {"nothing": "", "everything": "LosesDisk", "promise": "ForgetsPromise"},
        "keep_promise": {True: "", False: "BreaksPromise"},
        "match_promise": {True: "", False: "CountsStalePromises"},
        "accept_newer": {True: "", False: "RefusesNewerBallots"},
    },
    "raft": {
        "commit_own_term": {True: "", False: "CountsEarlierTerms"},
        "log_check": {
            "both": "",
            "off": "VotesWithoutLog",
            "term": "ComparesOnlyTerms",
            "length": "ComparesOnlyLengths",
        },
        "sync_vote": {True: "", False: "VotesBeforeDisk"},
        "one_vote": {True: "", False: "VotesTwice"},
        "sync_append": {True: "", False: "AcknowledgesBeforeDisk"},
        "sync_leader": {True: "", False: "LeadsBeforeDisk"},
        "cut_conflict": {True: "", False: "CutsWithoutConflict"},
        "ack_verified": {True: "", False: "AcknowledgesWholeLog"},
        "ignore_refusals": {True: "", False: "CountsRefusals"},
        "commit_verified": {True: "", False: "CommitsWholeLog"},
        "keep_vote": {True: "", False: "HeartbeatClearsVote"},
        "refuse_stale": {True: "", False: "AcceptsOldLeaders"},
        "quorum": {"majority": "", "half": "HalfIsMajority"},
        "count_grants": {True: "", False: "CountsReplies"},
        "commit_rises": {True: "", False: "CommitIndexFalls"},
        "match_rises": {True: "", False: "MatchIndexFalls"},
    },
    "raft_membership": {
        "commit_first": {True: "", False: "ChangesBeforeCommit"},
        "one_pending": {True: "", False: "ChangesWhilePending"},
        "apply_first": {True: "", False: "StandsUnapplied"},
        "both_majorities": {True: "", False: "DecidesByUnion"},
        "leave_committed": {True: "", False: "LeavesJointEarly"},
        "keep_disk": {True: "", False: "RemovedLosesDisk"},
        "change": {"arbitrary": "ChangesAtOnce change=joint"},
    },
    "raft_reads": {
        "own_commit": {True: "", False: "AnswersTooEarly"},
        "fresh_round": {True: "", False: "CountsOldRounds"},
        "lease_ends_first": {True: "", False: "LeaseOutlivesPromises"},
        "transfer_ends_lease": {True: "", False: "KeepsLeaseInTransfer"},
    },
    "raft_snapshots": {
        "restore_commit": {True: "", False: "ForgetsCommit"},
        "retain_rest": {True: "", False: "DiscardsWholeLog"},
    },
    "raft_vote_record": {"check_again": {True: "", False: "TrustsRecord"}},
    "two_phase_backup": {"respect_commit": {True: "", False: "AbortsWhatIsCommitted"}},
    "two_phase_commit": {
        "force_prepared": {True: "", False: "VotesBeforeRecord"},
        "force_decision": {True: "", False: "TellsBeforeRecord"},
        "unanimous": {True: "", False: "MajorityCommits"},
        "wait_for_acks": {True: "", False: "ForgetsWithoutAcks"},
        "collecting_record": {True: "", False: "NoCollectingRecord"},
    },
    "zab": {
        "vote_order": {
            "epoch": "",
            "zxid": "OrdersByZxid",
            "id": "OrdersById",
            "any": "OrdersNothing",
            "torn": "ElectsInCircles",
        },
        "summary_check": {True: "", False: "LeadsFromBehind"},
        "truncate": {True: "", False: "NeverTruncates"},
        "fast_forward": {True: "", False: "KeepsDatabase"},
        "sync_order": {
            "log-first": "",
            "epoch-first": "WritesEpochFirst",
            "ack-first": "AcknowledgesUnlogged",
            "unordered": "LogsInSecondThread",
        },
        "keep_informs": {True: "", False: "DropsEarlyInforms"},
        "repair_epoch": {True: "", False: "RefusesToStart"},
        "file_first": {True: "", False: "AcceptsInMemoryFirst"},
        "outside_votes": {"leader": "", "vote": "JoinsEqualVotesOnly"},
        "keep_queue": {True: "", False: "ForgetsProposals"},
        "logging": {"leaked": "LeaksLoggingThread logging=thread"},
    },
}

#: Methods that the shipped models no longer call. A subclass that overrides one is rejected.
METHODS = {
    "bully": "newer",
    "elasticsearch": "configure on start_join vote",
    "multi_paxos": "counted",
    "paxos": "candidates",
    "raft": "may_count",
    "raft_membership": "restart",
    "raft_reads": "bound",
    "two_phase_commit": "recover",
    "zab": "agreed failed late_write of_leader rank stopped told unwritten",
}
