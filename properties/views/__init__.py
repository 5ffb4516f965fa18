"""Views: the fields of a process that properties may read, in families that algorithms share.

A model's `view` returns the family that its algorithm speaks, or a class of its own with several of
them for bases. A property names the family over which it speaks in the annotation of its views; a model
whose views lack it is refused. Each family has a file, so that only those in use are loaded.
"""
