"""Consul deployments."""
