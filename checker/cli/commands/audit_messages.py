"""Looks for known error messages in the texts that `audit` cannot read."""

import shlex
from collections.abc import Iterator, Sequence
from os.path import splitext

from attrs import evolve

from splitbrain.audit.judgement import NO_VERDICT, Judgement
from splitbrain.cli.commands.guides import installed_guides, quoted_messages
from splitbrain.configuration.diagnostics import Cause
from splitbrain.configuration.sources import Source

#: The extensions of texts that may be pasted. A script or a manifest only quotes its messages.
_PASTES = ("", ".txt", ".out", ".log", ".md")
_MAX_CAUSES = 4


def with_known_messages(judgement: Judgement, named: Sequence[Source]) -> Judgement:
    """Explain the messages in the named text on which a missing verdict is blamed."""
    if judgement.verdict != NO_VERDICT or not judgement.diagnostics:
        return judgement
    is_log = judgement.diagnostics[0].cause is Cause.LOG
    for source in named:
        if source.file == judgement.place.file and (is_log or splitext(source.file)[1] in _PASTES):
            return evolve(judgement, known_messages=tuple(_explanations(source.text)))
    return judgement


def _explanations(text: str) -> Iterator[str]:
    for guide, message in quoted_messages(text, installed_guides()):
        wording = message.texts[0]
        sentences = [f'"{wording}" ({guide.system.title}): {message.meaning}']
        if message.rules:
            sentences.append(f"Possible causes include {', '.join(message.rules[:_MAX_CAUSES])}.")
        sentences.append(f"See: splitbrain bugs {guide.name} {shlex.quote(wording)}")
        yield " ".join(sentences)
