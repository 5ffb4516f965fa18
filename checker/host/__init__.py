"""The operating system. Outside this package and `reproduce`, no code depends on the platform.

Each function says what it does if a facility is absent, is refused or gives an empty answer.
"""
