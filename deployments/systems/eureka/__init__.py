"""Eureka under Spring Cloud Netflix: its configuration and its failure table."""
