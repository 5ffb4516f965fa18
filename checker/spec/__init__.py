"""The language in which models are written: values, handlers and properties. It searches nothing.

A **model** is a frozen subclass of `Protocol` (`protocol.py`), whose fields are its parameters
(`parameters.py`). `initial` gives each process its local state. A **handler** is a method that takes
one local state and one event, and returns an `Outcome`: the next local state and the messages to send.
Events are messages, timeouts, client requests, and the faults and reports in `events.py`. A handler
is a pure function, and never sees the network; `semantics/` supplies that.

States and messages are immutable **values** (`values.py`), so that a search can store, compare and
rename them. An `Id` names a process, and an `Epoch` (`epochs.py`) is a term without an upper bound.

A **property** is a function of *views*. A view is what a process shows of its local state, so that one
property serves many models. The kinds of properties are:

- invariants, and properties of steps, of quiescent states and of reachability (`properties.py`);
- liveness under fairness (`liveness.py`, `fairness.py`);
- refinement of a specification (`refinement.py`);
- linearizability of clients' operations (`clients.py`, `objects.py`,
  `linearizability/linearization.py`).

Real code is checked as a model too. Other packages ask a `Subject` (`subject.py`) what they may do with
it, and a `Harness` (`real_code/harness.py`) records the rules under which it ran.

**Linearizability** needs no search of its own. The calls of a node's clients and their answers are part
of its local state and its view, and a history variable puts them in order. Linearizability is therefore
an ordinary invariant in every kind of search.

**Whose code a module is** is decided in `ownership.py`. A module belongs to the standard library, the
engine, the shipped models, the user or a library. For example, a user's model still counts as the
user's code after `pip install` has put it among the libraries, because the packages that define a
model's classes and properties are the user's wherever they are installed. Each guard that inspects
code, such as the fingerprint of a model, names the kinds of owner whose modules it reads. There are
two exceptions. Proofs have their own list of trusted modules, and the check of a lock goes only by the
location of a file.

Users import all of this from `splitbrain`. `models/two_phase_commit/model.py` is a short example.
"""
