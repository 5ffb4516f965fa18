"""Reads etcd deployments and defines their failure table."""
