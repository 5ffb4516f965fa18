"""One check from its options to its verdicts. The command line and the Python API both call `check`.

A `Plan` (`plan.py`) holds a model, its `Environment` (the fault model), the properties and the user's
`SearchRequest`. For example, `splitbrain check election.py --crashes 1` has a plan with the model
`Election`, a budget of one crash, the invariant `one_leader` and a breadth-first search.
`check` (`check.py`) turns it into a `Report`, in one loop over an agenda of jobs (`agenda.py`):

1. The planner (`planner.py`) is a pure function from a plan to its searches. It refuses options that
   exclude each other, by the one table in `combinations.py`, and groups the properties into searches by
   the reductions that they allow.
2. `run.py` takes the next search of the first job, and `one_search.py` runs it. A `SearchKind`
   (`kinds.py`) chooses its scope and its algorithm. `execution/` chooses its engine, and `hunt_runner/`
   runs a hunt instead. After each level, `pace.py` decides whether the search goes on.
   `waiting_searches.py` keeps a search that has given way to another until its next turn.
3. `confirmation/` tests what the search has assumed: that handlers are deterministic, that the model
   is symmetric, and that each counterexample replays. `watch/` tests that no result depends on the
   order of a set, and that no expression of the user tests nothing. `verdicts.py` then gives each
   property a result.
4. `revision.py` turns the outcome (`outcomes.py`) into the next agenda. It adds or drops reductions,
   and adds a job for each result that may rest on a duplicate, a dead sender, a second copy or a
   crashed node (`provisional/`). A checkpoint stores the agenda (`stored_agenda.py`).
5. `passing.py` grants the passes, by the rule in ARCHITECTURE.md. The `Report` (`report.py`) has the
   exit code. `wording/summary.py` puts its outcome into words. `wording/assumptions.py` lists the
   conditions of that verdict as `Assumption` records, which the text, the JSON and the HTML all show.

**Reductions that rest on assumptions.** A reduced search may assume that a message is dead, which means
that no later delivery of it has an effect. `execution/passes.py` repeats the search until one pass
confirms all its assumptions, and the runs of that pass are then lifted to the unreduced model. If a
pass refutes an assumption, the check still keeps each violation whose run can be lifted.
`execution/pass_schedule.py` ends such a pass early.
`docs/development/reductions.md` has the arguments for soundness.

To add a kind of search, subclass `SearchKind`, and return it from `kind_of` in the planner. Add its
name to `Search` in `search/api.py`, from which the option is generated, and its exclusions to
`combinations.py`. Confirmation and the reports should read the attributes of a kind, and not its name.
A few places still test the name, among them `hunt_runner/summary.py` and `execution/task.py`.

`reducing/auto_reduction.py` tells the pace what reductions would gain, and `reducing/likeness.py` finds
an undeclared symmetry. `reducing/field_inference.py` guesses the fields that a property reads, and
`reducing/shortcuts.py` tries cheaper ways to show that the property holds. If a shortcut fails, the
planned search runs. `refining.py` tests the initial states of a refinement. `execution/compiling.py`
decides when to optimise the kernels. If they cannot be compiled or loaded, `execution/fallback.py`
keeps the process on the reference engine. After an unfinished check, `scope_trials.py` finds the
smallest of some smaller scopes.

An exit code of 0 also rests on `report.py:merged`, `client_views.py:require_clients` and
`cli/reports/pictures.py:exit_code`.
"""
