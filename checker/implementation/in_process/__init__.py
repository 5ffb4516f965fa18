"""Runs the nodes of an `Implementation` adapter as objects in this process."""
