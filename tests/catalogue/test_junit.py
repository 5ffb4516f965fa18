"""The JUnit writer."""

from xml.etree import ElementTree

from splitbrain.catalogue.junit import JunitCase, junit_xml


def test_any_text_gives_well_formed_xml():
    text = '<a b="&">é\x00\x1b\udc80\uffff'
    failed = JunitCase(
        classname=text, name=text, status="failure", message=text, details=text, line=3
    )
    cases = [
        failed,
        JunitCase(classname="a", name="b"),
        JunitCase(classname="a", name="c", status="skipped"),
    ]
    (suite,) = ElementTree.fromstring(junit_xml(text, cases).encode())
    assert [suite.get(key) for key in ("tests", "failures", "skipped", "errors")] == [*"3110"]
    assert [[child.tag for child in case] for case in suite] == [["failure"], [], ["skipped"]]
    assert suite[0][0].text == suite[0].get("name") == r'<a b="&">é\x00\x1b\udc80\uffff'
    assert suite[0].get("line") == "3" and "line" not in suite[1].attrib
