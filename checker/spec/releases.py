"""Version numbers, for models and deployment readers whose rules depend on a release."""

import re

Release = tuple[int, ...]
#: Later than every release.
EVER: Release = (999,)


def release_of(version: str) -> Release:
    """Parse a version such as `3.9.2`. A partial one, like the tag `3.9`, is its latest patch."""
    match = re.match(r"v?([0-9]{1,4}(?:\.[0-9]{1,4}){0,2})", version)
    return (*map(int, match[1].split(".")), *EVER)[:3] if match else EVER
