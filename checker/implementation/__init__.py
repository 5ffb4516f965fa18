"""Runs a library's real code as a model, so that every search, property and diagram applies to it.

The user writes an *adapter*: a subclass of `Implementation` for a Python object (`objects.py`), or of
`Subprocess` for a *driver* program that speaks JSON lines (`subprocesses.py`).

**From an adapter to a model.** `declarations.py` and `events.py` read and validate the class.
`model.py` generates a `Protocol` with the same parameters and one handler for each event. Other
packages know only that model and its `Subject` (`subject.py`).

**States.** A search copies states and returns to them, but a real node can only move forward. A local
state is therefore just a key, which stands for the inputs that lead to it. To return to a state, a new
node receives those inputs again. For example, one key may stand for "a timeout, and then a vote from
n2". This requires the code to be deterministic.

The table from keys to inputs belongs to the model instance, so a key means nothing elsewhere. No
checkpoint and no reduction may therefore use these states. Other packages learn that from the
capabilities of the `Subject`.

**One step:**

1. A handler of the model turns a message, timeout, request or restart into an `Input` (`node.py`).
2. A `StepTable` (`stepping/steps.py`) obtains a node in the right state from the `Runtime`
   (`runtime.py`), and gives it the input.
3. The node returns an `Observation`: its view (`view_data/views.py`), its enabled events (`guards.py`),
   its messages, and its answers to clients (`clients.py`).
4. The handler returns the new key and the messages. The engine supplies the network and the faults.

**There are two tables of steps.** Exhaustive searches use `HistoryTable`. Its keys are digests of the
node's memory and disk, so equal states merge, and each step builds a new node. Walks and replay use
`LiveNodes`. Its keys are digests of the inputs, and a node stays alive to receive only the next one.

**Walks and replay** get their model from `Subject.for_single_runs()`. In that model, a panic of the
code is a state, which the property `no_panic` sees. Both `--search random` and `--search hunt` then
run the walks of `search/hunt/`. A `Mode` says how the two options differ, and `Subject.hunt_scope`
widens the scope of a hunt. A trace stores its `Harness`: the rules for random numbers and recovery
under which the code ran.

**Confirmation.** Before a report, `stepping/live_run.py` repeats each counterexample on fresh nodes,
which stay alive for the whole run. Before "holds", `stepping/key_test.py` also tests that inputs which
lead to the same key lead to the same behaviour. `stepping/adapter_calls.py` offers a sample of the
steps to `checks/watch/`, which finds the comparisons that cannot be true.
"""
