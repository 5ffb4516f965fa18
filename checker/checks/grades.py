"""The results in a table of faults, and the words in which every report shows a result."""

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


#: The word for each grade. JSON has the grade's value instead, which must not change.
_WORDS = {
    Grade.HOLDS: "holds",
    Grade.LIMIT: "known limit",
    Grade.VACUOUS: "vacuous",
    Grade.UNDETERMINED: "undetermined",
    Grade.BUG: "violated",
    Grade.SAMPLED: "sampled",
    Grade.REFUSED: "undetermined",
    Grade.ERROR: "error",
}


def result_word(grade: Grade, detail: str = "") -> str:
    """Return the word for a result, with any detail beside it, as in "holds (proved)"."""
    return f"{_WORDS[grade]} ({detail})" if detail else _WORDS[grade]
