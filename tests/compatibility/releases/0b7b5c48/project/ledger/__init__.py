"""A package with two models, a system and a driver."""
