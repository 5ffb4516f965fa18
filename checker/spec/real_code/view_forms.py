"""The hook through which a stored run can ask for another conversion of the views of real code."""

from typing import Any

import attrs


@attrs.frozen
class ViewForm:
    """Converts each field of a view as its annotation says. Only a replay uses a subclass."""

    #: Whether the fields of a record inside a view are converted too.
    converts_records: bool = True

    def shape_of(self, view_class: type, field: str, declared: Any) -> Any:
        """The `AnnotationShape` to which a field is converted."""
        return declared
