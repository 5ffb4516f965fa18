"""The results in a table of faults, for a lock or a deep check."""

from enum import StrEnum


class Grade(StrEnum):
    """The result in a table of faults. The members are strings."""

    #: The property holds within the bounds of the row.
    HOLDS = "holds"
    #: The property is violated, but a correct design is not expected to survive this fault.
    LIMIT = "limit"
    #: The runs do not test the property.
    VACUOUS = "vacuous"
    #: The search did not finish, or the result depends on a fact that the class does not declare.
    UNDETERMINED = "undetermined"
    #: The property is violated, and the code is at fault.
    BUG = "bug"
    #: Only in a deep check: no violation was found, but not every run was visited.
    SAMPLED = "sampled"
    #: Only in a deep check: the model does not accept the scope.
    REFUSED = "refused"
    #: Only in a deep check: the model raises an exception, or breaks a rule for models.
    ERROR = "error"
