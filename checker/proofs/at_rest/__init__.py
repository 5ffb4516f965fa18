"""What a solver can show about an @at_rest property for one size.

For example, the property may say that no quiescent cluster of five nodes has two masters. That needs
no lemmas. The symbolic interpreter gives the condition under which each handler has no effect, and
checks what the handler writes. The solver then looks for one state that meets all those conditions and
violates the property. If there is no such state, the property is true in every quiescent state.

That does not prove the property, because the solver does not show that the cluster becomes quiescent. A
cut-off leader that counts missed pings forever is in no such state. The result is therefore never
"proved", and says what was shown.

`attempt.py` asks the solver. `runs.py` brings a real cluster to rest, and `validation.py` compares the
translation with real states.
"""
