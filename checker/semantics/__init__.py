"""The meaning of a model: a `Protocol` and an `Environment` become a transition system.

The `Environment` (`environment.py`) is the fault model: the kind of network, the timing, and a budget
for each fault. A `System` (`system.py`) combines it with a model. A search needs two of its methods,
`initial_states` and `successors`.

A `ClusterState` (`state.py`) is immutable, and has four parts:

- the local state of each process;
- the messages in flight (`network.py`);
- the `World` (`world.py`): which processes are down or paused, which links are cut, and what remains of
  the budgets;
- the history variables of the properties (`calls/histories.py`).

**One step**, such as the delivery of a message:

1. `Steps` (`steps.py`) lists the enabled events of a state in a fixed order, so that every search is
   repeatable.
2. The `ModelCache` (`calls/handlers.py`) returns the handler's outcome for the local state and the
   event. It calls the model only the first time, through a `MemoisedCall` (`calls/memoised_call.py`),
   and `calls/invoke.py` checks the result. `calls/dispatch.py` chooses the handler for the role of the
   process.
3. The successor has the new local state, the network with the sent messages, and the new histories.

A fault is a step too. Most change only the `World`, which then disables or enables other steps.

**Lost messages.** Lossy links and abrupt crashes add a step that loses a message, and that spends no
budget (`outages.py`). The step is omitted if no property can tell a lost message from a delayed
message.

**Assumptions about faults** (`@assumes`) are evaluated like state constraints, and the table engine
tabulates them in the same way. They are evaluated in the states before and after each fault.

**Forms of a property** (`property_forms/forms.py`). Suppose that a model declares a goal `has_leader`.
A plan does not hold that declaration, but the form that `checks/plan.py:select_properties` derives from
it. `Property.declared` leads back to the declaration. There are these forms:

- If the goal declares `holds=`, every check exempts the states in which the goal is not required
  (`property_forms/excuses.py`).
- A deep check first requires an undeclared property in every run. It reports the first failure without
  a majority, and exempts later failures without a majority. The form with that exemption is named
  `has_leader_with_majority`.
- `has_leader_stays_reachable` is the same goal as a recoverable property.

A reduction that changes the transition system declares what it hides (`reductions/observations.py`),
and is off if a property observes that. `watchdog.py` stops a search at a resource limit, even inside a
handler.
"""
