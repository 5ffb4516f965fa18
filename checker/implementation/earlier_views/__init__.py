"""Keeps adapters and traces working that were written for the views of 0.7.0.

A `ViewForm` says how the data of a view is converted. For example, a property that compares an enum
with text can give another result with the present form than with the form of 0.7.0. `earlier_enums.py`
recognises such a comparison.

If the result of a user's function may depend on the form, `both_forms.py` also calls that function with
the earlier form, which `earlier_values.py` builds. `checks/earlier_form.py` then repeats the search.
Replay and accepted findings try the earlier forms too, and `stored_views.py` compares a view with a
view in a trace of any release.
"""
