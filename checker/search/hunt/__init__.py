"""The hunt: random walks with varying strategies, for scopes that are too large to search."""
