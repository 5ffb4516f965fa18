"""The numbers by which a search hunts, gives way to another, or gives up a reduction.

`checks/pace.py` applies them after each level. No verdict depends on them, only the time of a check.
The unit of work is one state of a plain search on the table engine. All work is counted, never timed,
so a check takes the same course on every machine and with any number of workers.
"""

# Costs

#: A state of a reduced search.
REDUCED_STATE_COST = 4
#: A state of the engine that defers replies, in states of a reduced search.
DEFERRED_STATE_COST = 128
#: The factor on all work of a pass that takes echoes, whose states have many messages.
ECHO_COST = 4
#: A *part* is a distinct local state or history, which needs calls to the model. A limit on work uses
#: the cost in `work.py`.
PART_COST = 840
#: Parts are counted in this many states at most, and not in a small search.
MAX_COUNTED_STATES = 1 << 22
#: A search is *small* below this work of its states.
SMALL_SEARCH_WORK = 1 << 13
#: A search is *far from its end* if it is projected to grow by more than this factor.
FAR_GROWTH = 16
#: A unit of the work of episodes.
EPISODE_UNIT_COST = 60
#: A call that tests a guess of `fields=`, or the computation of a new local state.
CALL_COST = 50

# The reference engine gives way to the table engine

#: The states, or random steps, before that. Loading the table engine takes about as long.
STATES_BEFORE_TABLE_ENGINE = 200
#: The same for the many searches of a deep check, which load it only once.
DEEP_STATES_BEFORE_TABLE_ENGINE = 20

# A plain search gives way to a reduced one

#: The renamings of four interchangeable nodes. With fewer, verification costs much of the gain. Such a
#: symmetry alone is used by any search that is not small.
MANY_RENAMINGS = 24
#: The states after which the gain of removing dead messages is first estimated.
STATES_BEFORE_SAMPLE = 1 << 17
#: A plain search with less work costs less than the passes of a reduction, and has shorter runs.
WORK_WORTH_PASSES = 1 << 21
#: A search continues plainly while it is projected to grow by less than this factor.
GROWTH_WORTH_REDUCTIONS = 4
#: A limit on work would cut a search off before most of those sizes. Such a search gives way once it
#: has spent the first share of its limit, and the second share of that on states rather than on calls.
SPENT_SHARE = 0.25
STATES_SHARE = 0.5

# A reduced search takes turns with an attempt on a set network

#: The states of the ordinary search before its first test.
STATES_BEFORE_ATTEMPT = 1 << 15
#: An attempt begins if this many states, on average, differ only in their messages. Duplicates add
#: local states, whose calls to the model cost more than a smaller gain would save.
GAIN_WORTH_ATTEMPT = 128
#: Beyond this many states, a smaller gain is worth that risk.
LONG_SEARCH_STATES = 1 << 22
GAIN_WORTH_ATTEMPT_IF_LONG = 20
FIRST_ATTEMPT_WORK = 1 << 22
#: Neither search gets more than this multiple of the other's work, unless it is near its end.
MAX_TURN_RATIO = 8
#: A turn multiplies the work of its search by at least this factor. A search with a checkpoint begins
#: again in each turn, so its turns grow by MAX_TURN_RATIO.
TURN_GROWTH = 2
#: A search keeps its states during the other's turn, while this share of the memory limit suffices.
KEPT_MEMORY_SHARE = 0.5
#: An attempt with more levels is counting duplicates, and its small levels would seem to be its last.
MAX_ATTEMPT_LEVELS = 1_000

# A pass ends early, or a reduction is given up

#: A refuted pass does not end with fewer states, because it has met too few of its mistakes.
MIN_PASS_STATES = 1 << 9
#: A pass does not end until it is larger by this factor than the last, which limits their number.
PASS_GROWTH = 2
MAX_PASSES = 40
#: The live messages in one state. A search with echoes that can be completed has far fewer.
MAX_ECHOED_MESSAGES = 200
#: A found symmetry is tested at this number of states, and again after each growth by the factor.
STATES_BEFORE_GROUP_TEST = 1 << 12
GROUP_TEST_GROWTH = 4
#: A call that tests a guess of `fields=` must serve this many clusters, because it is slower.
MIN_GAIN_OF_GUESS = 4
#: Beyond this many states, replies stay deferred only if that can make up for the cost of a state.
DEFERRED_TRIAL_STATES = 1_000
#: That needs this many processes, because the gain grows exponentially with the peers that reply.
MIN_DEFERRING_PROCESSES = 4
#: It also needs each stored state to stand for this many, on average.
MIN_REPRESENTED_STATES = 10
#: Beyond this many states, a pass with deferred replies tests its dead messages after each level.
STATES_BEFORE_SURVEY = 1_000
#: Such a search may rename this many values and states, which takes about three seconds.
FREE_RENAMINGS = 200_000
#: Each stored state pays for this many more. Raft with five nodes needs ten.
MIN_RENAMINGS_PER_STATE = 50
#: In a large group, a state pays for this share of the states for which it may stand.
SHARE_OF_ORBIT = 0.25

# Random runs beside a search

#: A search hunts after this work of its states, while it is far from its end.
WORK_BEFORE_WALKS = 1 << 19
#: It then takes one step for this much work, which costs a small part of its time.
WORK_PER_STEP = 400
#: Beyond this many steps, they grow only with the square root of the work. Of the catalogued bugs that
#: 60,000 steps find in five nodes, at least four in five need fewer than these.
FULL_SHARE_STEPS = 10_000
#: With this many processes of one role an unreduced search rarely completes. It hunts after
#: EARLY_STATES states, with one step for each state, up to EARLY_STEPS.
LARGE_CLUSTER = 6
EARLY_STATES = 1 << 14
EARLY_STEPS = 40_000
#: A reduced search can take long to reach a bug. Before it, the hunt therefore gets one step for this
#: many states, up to MAX_LAST_STEPS.
STATES_PER_LAST_STEP = 80
MAX_LAST_STEPS = 5_000
#: After a finding, the search continues until it has grown by this factor, and then while it is
#: projected to complete within the same factor.
GROWTH_AFTER_FINDING = 4

# Episodes beside a search

#: Episodes begin once the search would have done this work after its next level, in about six seconds.
WORK_BEFORE_EPISODES = 14_400_000
#: The same in an attempt on a set network, which begins only if the ordinary search would be long.
ATTEMPT_WORK_BEFORE_EPISODES = 7_200_000
#: They get the FAR_GROWTH-th part of its expected work, but at most this multiple of its work so far.
EPISODES_FACTOR = 4
#: Beyond this work, they grow only with the square root of that share.
FULL_SHARE_EPISODE_WORK = 1 << 26
