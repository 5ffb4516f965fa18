"""One check from its options to its verdicts. The command line and the Python API both call `check`.

A `Plan` (`plan.py`) holds a model, its `Environment` (the fault model), the properties and the user's
`SearchRequest`. For example, `splitbrain check election.py --crashes 1` has a plan with the model
`Election`, a budget of one crash, the invariant `one_leader` and a breadth-first search.
`check` (`check.py`) turns it into a `Report` in these steps:

1. The planner (`planner.py`) is a pure function from a plan to its searches. It refuses options that
   exclude each other, by the one table in `combinations.py`, and groups the properties into searches by
   the reductions that they allow.
2. `one_search.py` runs each search. A `SearchKind` (`kinds.py`) chooses its scope and its algorithm,
   and describes its coverage. `execution/engines.py` starts on the reference engine, and starts again
   on the table engine after 200 states, or 20 in a deep check. `hunts/` runs a hunt instead.
3. `sequence.py` plans again if a plain search proves large or runs out of memory
   (`reducing/auto_reduction.py`), or if a reduction turns out not to apply. `reducing/likeness.py` then
   finds an undeclared symmetry. If most states differ only in their messages, the search takes turns
   (`reducing/turns.py`) with an attempt on a set network (`provisional/set_attempt.py`). A checkpoint
   stores these decisions (`position.py`).
4. `confirmation/` tests what the search has assumed: that handlers are deterministic, that the model
   is symmetric, and that each counterexample replays. `watch/` tests that no result depends on the
   order of a set, and that no expression of the user tests nothing.
5. `verdicts.py` gives each property a result. It holds only after a complete, confirmed search.
   It is searched again if it may rest on a second copy of a message (`last_copies.py`) or on a
   crashed node (`crashed_nodes.py`).
6. The `Report` (`report.py`) merges the searches and has the exit code. `wording/summary.py` puts its
   outcome into words. `wording/assumptions.py` lists the conditions of that verdict as `Assumption`
   records, which the text, the JSON and the HTML all show.

**Reductions that rest on assumptions.** A reduced search may assume that a message is dead, which means
that no later delivery of it has an effect. `execution/passes.py` repeats the search until one pass
confirms all its assumptions, and the runs of that pass are then lifted to the unreduced model. If a
pass refutes an assumption, the check still keeps each violation whose run can be lifted.
`execution/pass_schedule.py` ends such a pass early.
`docs/development/reductions.md` has the arguments for soundness.

To add a kind of search, subclass `SearchKind`, and return it from `kind_of` in the planner. Add its
name to `Search` in `search/api.py`, from which the option is generated, and its exclusions to
`combinations.py`. Confirmation and the reports should read the attributes of a kind, and not its name.
A few places still test the name, among them `hunts/summary.py` and `execution/task.py`.

Before a search, `reducing/field_inference.py` guesses the fields that a property reads, and
`reducing/shortcuts.py` tries cheaper ways to show that the property holds. If a shortcut fails, the
planned search runs. `refining.py` tests the initial states of a refinement. `execution/compiling.py`
decides when to optimise the kernels. If they cannot be compiled or loaded, `execution/fallback.py`
keeps the process on the reference engine. After an unfinished check, `scope_trials.py` finds the
smallest of some smaller scopes.

An exit code of 0 also rests on `report.py:merged`, `client_views.py:require_clients` and
`cli/reports/pictures.py:exit_code`.
"""
