"""The state graph of a model, as data and as files."""
