"""What a diagram or a text says about a run, independently of its format."""
