"""Tests the assumptions behind a search after it has run.

For example, a handler that calls `random.choice` gives only one of its outcomes to the search, which
caches that outcome. The search could then miss a violation. `confirm.py` therefore runs these tests:

- It repeats a sample of the model's calls on copies of their arguments, and compares the results. A
  failure table skips this test for a shipped model that nobody has patched.
- For a user's code, `checks/watch/` also repeats calls with sets in other orders, and finds the
  expressions that test nothing. A hunt, or a search that another one replaces, repeats only a sample.
- It replays each counterexample on a new `System`.
- After a complete search with symmetry reduction, it verifies every call under every renaming of the
  processes.
"""
