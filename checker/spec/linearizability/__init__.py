"""Decides whether a history of operations is linearizable."""
