"""How soon a check finds the published errors of protocols; see `__main__.py`."""
