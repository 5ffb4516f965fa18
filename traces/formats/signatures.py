"""Recognises the files that splitbrain has written, by their content.

Each pattern follows one writer from the first byte and, where the format allows it, to the last. A
file of another program in the same format does not match, nor does a file with a comment before or
after our text. A change of a writer must keep the files of earlier releases matching.
"""

import re
from zlib import crc32

#: The first line of a library's log.
LOG_HEADER = "# splitbrain: the library's log of a run\n"
#: The last line of a run as text. Only its layout marks such a file of 0.11.0 or earlier.
TEXT_FOOTER = "(written by splitbrain)\n"

_PNG_TEXT = b"tEXtSoftware\0splitbrain"
#: The bytes of a PNG file's signature and of its header, which must be the first chunk.
_PNG_HEADER_BYTES = 33
_PDF_COMMENT = b"% written by splitbrain\n"
_FOOTER = re.escape(TEXT_FOOTER.encode())

_PATTERNS = {
    "schedule": (
        rb"(version = \d+\n)?model = .*\nset = \{.*\ndefault = \{.*\nworld = \{.*\n(\w+ = .*\n)*"
        rb"\n( +\d+  .*\n)*\Z"
    ),
    "ITF": rb'\{\s*"#meta": \{(?s:.*?)"splitbrain": \{(?s:.*)\}\n?\Z',
    "exported run": rb'\{"format": "splitbrain-run", .*\n(\{.*\n)*\Z',
    "SVG": (
        rb'<svg xmlns="http://www.w3.org/2000/svg" width="[\d.]+pt" height="[\d.]+pt" viewBox=.*\n'
        rb'(  <title>.*\n)?  <rect width="[\d.]+" height="[\d.]+" fill="#ffffff" />\n'
        rb"(?s:.*)</svg>\n\Z"
    ),
    "HTML": (
        rb'<!doctype html>\n<html lang="en">\n<head>\n(<meta .*\n){2}'
        rb"""<meta http-equiv="Content-Security-Policy" content="default-src 'none'; .*\n"""
        rb"<title>.*\n<style>\n\* \{ box-sizing: border-box; \}\n(?s:.*)</html>\n?\Z"
    ),
    "DOT": rb"digraph trace \{\n\tgraph \[comment=(?s:.*)\n\}\n\Z",
    "Mermaid": (
        rb"sequenceDiagram\n(    participant p\d+ as .*\n)+    Note over p1,p\d+: .*\n(    .*\n)*\Z"
    ),
    # The model, its parameters or a lock's times, the scope, and later the heading of the steps.
    "text": (
        rb".+\n((\w+ =|lease \d|the lock never expires).*\n(.+\n){0,50}?)?\d+ \w+[;,( ].*\n"
        rb"(?>(.*\n)*?( *0\. start| *step +action | *time +holders ).*\n)"
        rb"((?!" + _FOOTER + rb").*\n)*+(" + _FOOTER + rb")?\Z"
    ),
    "PNG": rb"\x89PNG(?s:.{1,40})" + _PNG_TEXT,
    "PDF": rb"%PDF-(?s:.*)" + _PDF_COMMENT + rb"startxref\s+\d+\s+%%EOF\s*\Z",
    "log": re.escape(LOG_HEADER.encode()),
    "obligations": rb'; ".*"\n\(set-logic ALL\)\n(?s:.*)\(check-sat\)\n\(reset\)\n\Z',
    "checkpoint": rb'\{"format": "splitbrain checkpoint ',
}


def is_signed(content: bytes) -> bool:
    """Whether this is the content of a file that splitbrain has written."""
    # Git may have converted the line ends.
    content = content.replace(b"\r\n", b"\n")
    return any(re.match(pattern, content) for pattern in _PATTERNS.values())


def signed_png(image: bytes) -> bytes:
    """Name splitbrain in an image that Graphviz has drawn."""
    length = len(_PNG_TEXT.removeprefix(b"tEXt"))
    chunk = length.to_bytes(4) + _PNG_TEXT + crc32(_PNG_TEXT).to_bytes(4)
    return image[:_PNG_HEADER_BYTES] + chunk + image[_PNG_HEADER_BYTES:]


def signed_pdf(document: bytes) -> bytes:
    """Name splitbrain in a document that Graphviz has drawn. No object of it moves."""
    body, keyword, end = document.rpartition(b"startxref")
    return body + _PDF_COMMENT + keyword + end
