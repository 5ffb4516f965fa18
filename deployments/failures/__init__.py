"""The failure table: Cluster -> CheckSpec -> searches -> cells, findings and verified fixes.

For example, a cluster of three Elasticsearch nodes does not set `minimum_master_nodes`. Its table shows
two masters after a partition, and the report gives the fix. That takes these steps:

1. The scenarios of each `CheckSpec`, such as a partition, are searched in one batch (`batch.py`). Each
   result is graded against the result of the system's reference deployment. If pasted output shows that
   the cluster is already damaged, a second search can make cells worse.
2. A candidate fix is verified by the same path, with its settings applied as by `--set`. A risky fix is
   printed with steps only if its `Trial` covers this cluster. The edited files are never read, so
   `Audit.limits` asks the user for a second audit.
3. Each remedy resolves some dangers and risks other dangers. `sequence.py` sorts that graph into one
   sequence of remedies for the cluster. A cycle in the graph is reported as "no safe order".
4. `step_search.py` searches the restarts that each step of the sequence causes. It adds an edge to the
   graph for each later remedy that would make those restarts safer. If a search has no result, no order
   is printed. The caution always states what these searches assume, with the system's term `rejoined`.

The modules:

- `preparation.py` chooses the models and their parameters.
- `evaluation.py` grades the cells, whose searches (`jobs.py`) run in `searcher.py`.
- `damage.py` applies the present state of a cluster. It may withdraw a cell's "holds", and so may
  `table.py` and `real_size.py`.
- `cells.py` gives a cluster its verdict, which also rests on `unspecified.py`, `single_search.py`
  and `configuration/rules/assumptions.py`.
- `fixes.py` verifies the fixes.
- `advice_order.py` orders the `changes.py`: `sequence.py` sorts them by their `hazards.py`, and
  `step_search.py` searches their restarts. `caution.py` words the result.
"""
