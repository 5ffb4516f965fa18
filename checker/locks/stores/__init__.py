"""Simulated stores. Each is a pure function of its data, a request and the time."""
