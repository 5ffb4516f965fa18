"""Proofs of an @at_rest property for one size.

For example, the property may say that no quiescent cluster of five nodes has two masters. Such a proof
needs no lemmas. The symbolic interpreter gives the condition under which each handler has no effect,
and checks what the handler writes. The solver then looks for one state that meets all those conditions
and violates the property. If there is no such state, the property holds in every quiescent state.

The solver cannot judge a run that never becomes quiescent. `traps.py` therefore searches the states
that can follow each random run without a further fault. It withholds the proof unless the property can
become true in those states, or is not required there.

`attempt.py` runs one. `runs.py` brings a real cluster to rest, `traps.py` examines a run that does
not get there, and `validation.py` compares the translation with real states.
"""
