"""The analyses of a stored graph that decide liveness, recoverability and properties at rest."""
