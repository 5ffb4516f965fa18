"""The forms that the checker derives from a property, such as the one that needs a majority."""
