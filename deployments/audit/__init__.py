"""`splitbrain audit`: a verdict on every cluster of a tree, baselines, and the report formats."""
