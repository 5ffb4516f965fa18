"""The procedures of a plug-in."""
