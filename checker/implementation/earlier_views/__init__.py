"""Keeps adapters and traces working that were written for the views of 0.7.0.

`both_forms.py` also calls a user's function with the earlier form, which `earlier_values.py` builds.
`earlier_enums.py` recognises an enum that is compared with text, and `stored_views.py` compares a view
with one in a trace of any release.
"""
