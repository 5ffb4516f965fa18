"""Reads RocketMQ deployments."""
