"""Calls the handlers, views and histories of a model, and caches their results."""
