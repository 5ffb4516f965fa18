"""Opens the files that earlier releases have stored. Only the code that opens a file imports this.

- `parameters.py` translates the stored parameters of a model. `removed_parameters.py` lists those
  that variants have replaced, and `variants.py` combines these variants.
- `checkpoints.py` translates the header of a checkpoint, and recognises the code of a released model.
- `view_forms.py`, `stored_views.py` and `adapter_runs.py` have the views, properties and labels with
  which the runs of real code were stored.
"""
