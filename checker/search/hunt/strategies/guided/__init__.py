"""The strategy for models that restarts short walks from rare states, as a fuzzer does.

`restarts.py` chooses where each short walk begins, by the counts of `rarity.py`. Those are of the
`facts.py` that a step makes true. `short_walk.py` takes the steps, and `stale.py` holds a message back.

All restarts together are one numbered walk of the hunt, so they too depend only on the seed.
"""
