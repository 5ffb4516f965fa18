"""JUnit XML reports, for CI servers."""

import re
from collections import Counter
from collections.abc import Sequence
from typing import Literal
from xml.etree import ElementTree

from attrs import frozen

#: Characters that XML 1.0 cannot represent, even as references.
_ILLEGAL = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")


@frozen(kw_only=True)
class JunitCase:
    """One test case. `message` and `details` are written unless it passed."""

    classname: str
    name: str
    status: Literal["passed", "failure", "error", "skipped"] = "passed"
    message: str = ""
    details: str = ""
    seconds: float | None = None
    file: str | None = None
    line: int | None = None


def junit_xml(name: str, cases: Sequence[JunitCase]) -> str:
    """A document with one test suite, to be stored as UTF-8."""
    counts = Counter(case.status for case in cases)
    times = [case.seconds for case in cases if case.seconds is not None]
    root = ElementTree.Element("testsuites")
    suite = _child(
        root,
        "testsuite",
        name=name,
        tests=len(cases),
        failures=counts["failure"],
        skipped=counts["skipped"],
        errors=counts["error"],
        time=f"{sum(times):.3f}" if times else None,
    )
    for case in cases:
        element = _child(
            suite,
            "testcase",
            classname=case.classname,
            name=case.name,
            file=case.file,
            line=case.line,
            time=None if case.seconds is None else f"{case.seconds:.3f}",
        )
        if case.status != "passed":
            _child(element, case.status, message=case.message).text = case.details
    text = ElementTree.tostring(root, encoding="unicode")
    text = _ILLEGAL.sub(lambda match: ascii(match[0])[1:-1], text)
    return f'<?xml version="1.0" encoding="utf-8"?>\n{text}\n'


def _child(parent: ElementTree.Element, tag: str, **attributes: object) -> ElementTree.Element:
    present = {name: str(value) for name, value in attributes.items() if value is not None}
    return ElementTree.SubElement(parent, tag, present)
