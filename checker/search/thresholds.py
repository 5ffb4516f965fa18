"""The numbers by which a search hunts, gives way to another, or gives up a reduction.

`checks/pace.py` applies them after each level. No verdict depends on them, only the time of a check.
The unit of work is one state of a plain search on the table engine. All work is counted, never timed,
so a check takes the same course on every machine and with any number of workers.
"""

# Costs

#: A state of a reduced search, when episodes are allotted. It is that of a fast model.
REDUCED_STATE_COST = 3.75
#: A state of the engine that defers replies.
DEFERRED_STATE_COST = 100
#: A distinct local state or history, which needs calls to the model: when reductions are weighed, and
#: when episodes are allotted. An attempt and a limit on work use the cost in `work.py`.
PART_COST_FOR_REDUCTIONS = 64
PART_COST_FOR_EPISODES = 840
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

#: The renamings of four interchangeable nodes. With fewer, verification costs much of the gain.
MANY_RENAMINGS = 24
#: The work after which such a symmetry is used alone. Counterexamples remain shortest ones.
WORK_BEFORE_SYMMETRY = 1 << 13
#: The work after which it is used with the reductions of messages. Those need several passes and give
#: longer counterexamples, so the plain search gets more time to find a shallow bug.
WORK_BEFORE_PASSES = 1 << 18
#: The work after which reductions are used if there are fewer renamings.
WORK_BEFORE_WEAK_SYMMETRY = 1 << 20
#: The work after which reductions are used if symmetry is not among them.
WORK_WITHOUT_SYMMETRY = 1 << 21
#: The work after which the gain of removing dead messages is first estimated.
WORK_BEFORE_SAMPLE = 1 << 17
#: A plain search that is projected to need less work costs less than the passes of a reduction.
WORK_WORTH_PASSES = 1 << 21
#: Local states and histories are counted in the largest of these numbers of states that is reached.
COUNTED_STATES = (1 << 14, 1 << 15)
#: A search continues plainly while it is projected to grow by less than this factor.
GROWTH_WORTH_REDUCTIONS = 4
#: A limit on work would cut a search off before most of those sizes. Such a search gives way once it
#: has spent the first share of its limit, and the second share of that on states rather than on calls.
SPENT_SHARE = 0.25
STATES_SHARE = 0.5

# A reduced search takes turns with an attempt on a set network

#: The work of the ordinary search before its first test.
WORK_BEFORE_ATTEMPT = 1 << 15
#: An attempt begins if this many states, on average, differ only in their messages. Duplicates add
#: local states, whose calls to the model cost more than a smaller gain would save.
GAIN_WORTH_ATTEMPT = 128
#: Beyond this much work, a smaller gain is worth that risk.
LONG_WORK = 1 << 22
GAIN_WORTH_ATTEMPT_IF_LONG = 20
FIRST_ATTEMPT_WORK = 1 << 20
#: The factor between two turns. A search goes on if its next turn would probably complete it.
TURN_GROWTH = 16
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

#: A search hunts after this work, if it is projected to grow by more than the factor.
WORK_BEFORE_WALKS = 1 << 19
GROWTH_WORTH_WALKS = 16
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

#: The local states of a search are not counted before its states have cost this work.
WORK_BEFORE_COUNTING = 1 << 13
#: Episodes begin once the search would have done this work after its next level, in about six seconds.
WORK_BEFORE_EPISODES = 14_400_000
#: The same in an attempt on a set network, which begins only if the ordinary search would be long.
ATTEMPT_WORK_BEFORE_EPISODES = 1_800_000
#: The search must be projected to grow by more than this factor. Episodes get at most the inverse
#: share of its projected work, so they add little to a search that completes.
GROWTH_WORTH_EPISODES = 16
#: Otherwise they get this multiple of its work so far. Its next level takes nearly as long.
EPISODES_FACTOR = 4
