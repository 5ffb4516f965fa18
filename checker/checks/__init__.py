"""One check from its options to its verdicts. The command line and the Python API both call `check`.

A `Plan` (`plan.py`) holds a model, its fault model, the properties and the options of the search.
`check` (`check.py`) turns it into a `Report` in these steps:

1. The planner (`planner.py`) refuses options that exclude each other (`combinations.py`), and groups
   the properties into searches by the reductions that they allow.
2. A `SearchKind` (`kinds.py`) runs each search. `engines.py` starts on the reference engine, and
   changes to the compiled one unless the search is small. `hunts/` runs a hunt instead.
3. The check plans again if a plain search proves large (`auto_reduction.py`), or if a reduction turns
   out not to apply. `passes.py` repeats a reduced search until its assumptions are confirmed.
4. `confirmation/` tests what the search has assumed: that handlers are deterministic, that the model
   is symmetric, and that each counterexample replays.
5. `verdicts.py` gives each property a result. It holds only after a complete, confirmed search.
6. The `Report` (`report.py`) merges the searches and has the exit code. `summary.py` puts its outcome
   into words, and `assumptions.py` lists the conditions of that verdict.

To add a kind of search, subclass `SearchKind`, and return it from `kind_of` in the planner. Other code
reads the attributes of a kind, never its name. Add that name to `Search` in `search/api.py`, from
which the option is generated, and its exclusions to `combinations.py`.

Before a search, `field_inference.py` guesses the fields that a property reads, and `shortcuts.py`
tries cheaper ways to show that it holds. `refining.py` tests the initial states of a refinement.
`compiling.py` decides when to optimise the kernels, and `fallback.py` does without them.

An exit code of 0 also rests on `report.py:merged`, `client_views.py:require_clients` and
`cli/reports/pictures.py:exit_code`.
"""
