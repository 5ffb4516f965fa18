"""Tests the assumptions behind a search after it has run."""
