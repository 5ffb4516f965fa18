"""Opens the files that earlier releases have stored. Only the code that opens a file imports this.

- `parameters.py` translates the stored parameters of a model. `removed_parameters.py` lists those
  that variants have replaced, and `variants.py` combines these variants.
- `checkpoints.py` recognises the code of a released model, so that its checkpoints resume.
"""
