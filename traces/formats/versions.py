"""The version check shared by the stored formats."""


def version_problem(found: object, newest: int) -> str:
    """Why a file with this format version cannot be read; "" if it can."""
    if type(found) is not int or found < 1:
        return f"the format version must be a positive integer, not {found!r}"
    if found > newest:
        return (
            f"format version {found} comes from a newer release, and this one reads up to version"
            f" {newest}; upgrade splitbrain"
        )
    return ""
