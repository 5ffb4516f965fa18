"""Selects catalogued bugs and rules by a system, a release, a symptom, words or a line of a log."""

import re
from collections.abc import Iterable, Mapping, Sequence

from attrs import evolve, field, frozen

from splitbrain.catalogue.catalogue import Bug, Catalogue
from splitbrain.catalogue.chinese import in_english
from splitbrain.catalogue.ranking import Document, score
from splitbrain.catalogue.symptoms import causes_in, split_query, symptoms_of
from splitbrain.catalogue.words import has_phrase, has_term, words_of
from splitbrain.cli.commands.guides import Guide, ServerMessage, quoted_messages
from splitbrain.errors import UsageError
from splitbrain.loading.products import is_model_of
from splitbrain.spec.releases import EVER, Release, release_of

#: The release from which a fork with numbers of its own descends.
_FORKS: dict[str, Release] = {"opensearch": (7, 10, 2)}
#: The first release with a model's protocol, and the first without it.
_LIFETIMES: dict[str, tuple[Release, Release]] = {
    "elasticsearch": ((), (7,)),
    "elasticsearch-zen2": ((7,), EVER),
    "kafka-controller": ((), (4,)),
    "kraft": ((2, 8), EVER),
    "mongodb-pv0": ((), (4,)),
    "mongodb-pv0-election": ((), (4,)),
}
#: Only Kafka before 1.0 has four numbers, like an IP address.
_RELEASE = re.compile(r"v?(?:\d\d?(?:\.(?:\d+|x)){0,2}|0\.(?:8|9|10|11)\.\d\.\d)")
#: A longer query is a line of a log, whose numbers are no releases.
_MAX_TERMS = 5
#: Rows that lack a term fill a shorter list up to this length.
_SHORT_LIST = 8
#: Such a row needs this share of the best score.
_LEAST_SHARE = 1 / 3


def is_fixed(fixes: Sequence[str], release: Release) -> bool:
    """Whether a release has a fix: that of its own minor version, or the newest one."""
    releases = [*map(release_of, fixes)]
    padded = (*release, 0, 0, 0)
    own = [fix for fix in releases if fix[:2] == padded[:2]]
    return bool(releases) and padded >= max(own or releases)


def models_of(system: str, catalogues: Sequence[Catalogue]) -> list[Catalogue]:
    """Return the catalogues of a system or a model, and of its variants."""
    return [c for c in catalogues if is_model_of(c.system, system)]


Row = tuple[Catalogue, Bug]


@frozen
class BugAnswer:
    """The result of a search. rules: each id with its meaning.

    closest: the best of the other rows. missing: the terms that each of them lacks, by full name.
    suggestions: the system's rows on availability, if nothing matches.
    helpful: the systems whose command output would show more.
    """

    rows: Sequence[Row] = ()
    rules: Mapping[str, str] = field(factory=dict)
    messages: Sequence[ServerMessage] = ()
    suggestions: Sequence[Row] = ()
    helpful: Sequence[Guide] = ()
    closest: Sequence[Row] = ()
    missing: Mapping[str, Sequence[str]] = field(factory=dict)


@frozen
class _Matches:
    """The rows, rules and known messages that a query has matched so far."""

    rows: list[Row]
    rules: dict[str, str]
    messages: list[tuple[Guide, ServerMessage]]

    def extended(self, rows: Iterable[Row], rules: dict[str, str]) -> _Matches:
        new_rows = [row for row in rows if row not in self.rows]
        return _Matches(self.rows + new_rows, self.rules | rules, self.messages)


@frozen
class BugQuery:
    """The terms of a search. Empty fields match everything. line: all terms as they were given."""

    system: str = ""
    release: Release = ()
    words: tuple[str, ...] = ()
    line: str = ""

    @classmethod
    def parse(cls, terms: Sequence[str], catalogues: Sequence[Catalogue]) -> BugQuery:
        """The first name of a system and a version number are not words. Raises UsageError."""
        line = " ".join(terms)
        words = in_english(line).lower().split()
        symptoms, others = split_query(" ".join(words))
        is_log = len(others if symptoms else words) > _MAX_TERMS
        # In a log, only a leading name or a term of its own selects a system.
        names = [*words[:1], *(t.lower() for t in terms if len(terms) <= 3)] if is_log else words
        system = next((name for name in names if models_of(name, catalogues)), "")
        candidates = [word for word in words[1:2] if system and "." in word] if is_log else words
        number = _release_number(candidates, has_system=bool(system) or len(catalogues) == 1)
        release = release_of(number.removeprefix("v").removesuffix(".x")) if number else ()
        rest = tuple(word for word in words if word not in (system, number))
        return cls(system, _FORKS.get(system, release) if release else (), rest, line)

    def answer(self, catalogues: Sequence[Catalogue], guides: Sequence[Guide]) -> BugAnswer:
        """Find what matches every term, best first, and then the rows that match most of them."""
        own = models_of(self.system, catalogues) if self.system else catalogues
        rows = [(c, bug) for c in own for bug in c.bugs if self._may_occur(c, bug)]
        answer = self._exact(own, rows, guides)
        if not self.words or quoted_messages(self.line, answer.helpful):
            return answer
        return self._ranked(answer, rows)

    def _ranked(self, answer: BugAnswer, rows: Sequence[Row]) -> BugAnswer:
        symptoms, words = split_query(" ".join(self.words))
        documents = [
            Document(
                title=f"{catalogue.full_name(bug)} {bug.title}",
                text=_text(catalogue, bug),
                symptoms=symptoms_of_row(catalogue, bug) if symptoms else set(),
            )
            for catalogue, bug in rows
        ]
        scored = zip(score(documents, symptoms, [*dict.fromkeys(words)]), rows, strict=True)
        ranked = sorted(scored, key=lambda pair: -pair[0].score)
        exact = [row for _, row in ranked if row in answer.rows]
        others = [(match, row) for match, row in ranked if row not in exact]
        terms = {*symptoms, *words, self.system} - {""}
        near = [(match, row) for match, row in others if match.is_close(terms, symptoms)]
        closest: list[Row] = []
        missing = {}
        for match, (catalogue, bug) in near:
            has_room = len(exact) + len(closest) < _SHORT_LIST
            is_relevant = match.score > _LEAST_SHARE * ranked[0][0].score
            # These are the answer to the query without the words that spoil it.
            is_like_best = not exact and match.missing == near[0][0].missing
            if is_like_best or (has_room and is_relevant):
                closest.append((catalogue, bug))
                missing[catalogue.full_name(bug)] = match.missing
        outages = [row for row in answer.suggestions if row not in closest]
        return evolve(answer, rows=exact, closest=closest, missing=missing, suggestions=outages)

    def _exact(
        self, own: Sequence[Catalogue], rows: Sequence[Row], guides: Sequence[Guide]
    ) -> BugAnswer:
        """Look for the known messages in the terms, or else for the texts that have every word."""
        guides = [guide for guide in guides if models_of(guide.name, own)]
        found = self._quoted_in_line(rows, guides)
        if not (found.messages or found.rows):
            found = self._having_words(rows, guides)
        found = self._with_symptoms(found, rows, guides)
        found = _with_causes(found, own, rows)
        if not (found.rows or found.rules or found.messages):
            return self._suggestions(own, rows, guides)
        messages = [message for _, message in found.messages]
        helpful = [*dict.fromkeys(guide for guide, _ in found.messages)]
        return BugAnswer(found.rows, found.rules, messages, helpful=helpful)

    def _quoted_in_line(self, rows: Sequence[Row], guides: Sequence[Guide]) -> _Matches:
        """Read the query as a line of a log, which contains whole messages."""
        messages = quoted_messages(self.line, guides)
        found = [row for row in rows if any(has_phrase(self.line, t) for t in row[1].messages)]
        return _Matches(found, {}, messages)

    def _having_words(self, rows: Sequence[Row], guides: Sequence[Guide]) -> _Matches:
        """Read the query as words that a message, a row or a rule must have."""
        messages = [(g, m) for g in guides for m in g.messages if self._is_part_of(m)]
        found = [row for row in rows if self._has_words(*row)]
        rules = {id: g.rules[id] for g in guides for id in g.rules if self._names_rule(g, id)}
        return _Matches(found, rules, messages)

    def _with_symptoms(
        self, found: _Matches, rows: Sequence[Row], guides: Sequence[Guide]
    ) -> _Matches:
        """Add the rows and rules of the query's symptoms, if they have its other words."""
        symptoms, others = split_query(" ".join(self.words))
        if not symptoms:
            return found
        narrowed = evolve(self, words=tuple(others))
        showing = [row for row in rows if symptoms & symptoms_of_row(*row)]
        matching = [row for row in showing if narrowed._has_words(*row)]
        if self.system and not (matching or found.rows or found.messages):
            # The other words are the user's circumstances, and the symptom still applies.
            narrowed = evolve(self, words=())
            matching = showing
        return found.extended(matching, narrowed._rules_with(symptoms, guides))

    def _suggestions(
        self, own: Sequence[Catalogue], rows: Sequence[Row], guides: Sequence[Guide]
    ) -> BugAnswer:
        """The answer if nothing matches: the outages of the systems that the query mentions."""
        if not self.system and len(own) > 1:
            guides = [guide for guide in guides if guide.system.mentioned(self.line)]
            own = [catalogue for guide in guides for catalogue in models_of(guide.name, own)]
        outages = [row for row in rows if row[0] in own and _concerns_availability(*row)]
        return BugAnswer(suggestions=outages, helpful=guides)

    def _rules_with(self, symptoms: set[str], guides: Sequence[Guide]) -> dict[str, str]:
        """Return the rules that find a cause of these symptoms, and have the words."""
        return {
            id: guide.rules[id]
            for guide in guides
            for symptom in sorted(symptoms)
            for id in guide.symptoms.get(symptom, ())
            if not self.words or self._names_rule(guide, id)
        }

    def _is_part_of(self, message: ServerMessage) -> bool:
        """One plain word, such as "leader", is part of too many messages."""
        part = " ".join(self.words)
        return len(words_of(part)) > 1 and any(has_phrase(text, part) for text in message.texts)

    def _names_rule(self, guide: Guide, id: str) -> bool:
        """A setting may come with its section, its value, or the prefix of a variable."""
        names = guide.settings.get(id, ())
        text = " ".join((id, guide.rules[id], *names))
        is_setting = any(has_phrase(self.words[0], name) for name in names)
        return is_setting or all(has_term(text, word) for word in self.words)

    def _may_occur(self, catalogue: Catalogue, bug: Bug) -> bool:
        since, until = _LIFETIMES.get(catalogue.system, ((), EVER))
        is_real = bug.kind != "textbook-mutation" and since <= self.release < until
        return not self.release or (is_real and not is_fixed(bug.fixed_in, self.release))

    def _has_words(self, catalogue: Catalogue, bug: Bug) -> bool:
        text = _text(catalogue, bug)
        return all(has_term(text, word) for word in self.words)


def _release_number(words: Sequence[str], *, has_system: bool) -> str | None:
    """The one word that is a release. Raises UsageError if a number with a dot cannot be that."""
    numbers = [*filter(_RELEASE.fullmatch, words)]
    if len(numbers) == 1 and has_system:
        return numbers[0]
    if any("." in number for number in numbers):
        raise UsageError("give one release and its system, as in: splitbrain bugs etcd 3.5.2")
    return None


def _with_causes(found: _Matches, own: Sequence[Catalogue], rows: Sequence[Row]) -> _Matches:
    """Add the rows and rules that explain each matched message."""
    for guide, message in found.messages:
        models = models_of(guide.name, own)
        causes = [(c, bug) for c, bug in rows if message.texts[0] in bug.messages and c in models]
        found = found.extended(causes, {id: guide.rules[id] for id in message.rules})
    return found


def _text(catalogue: Catalogue, bug: Bug) -> str:
    about = (bug.title, bug.story, bug.source, bug.property, bug.kind, *bug.ids, *bug.set)
    text = " ".join((catalogue.full_name(bug), *about, *bug.control))
    # A user's catalogue may be in Chinese, and a query is translated.
    return text if text.isascii() else f"{text} {in_english(text)}"


def symptoms_of_row(catalogue: Catalogue, bug: Bug) -> set[str]:
    """Return the symptoms of the property that a bug violates, and the causes that it names."""
    causes = causes_in(f"{bug.name} {bug.title}", bug.story)
    return symptoms_of(bug.property, _property_kind(catalogue, bug)) | causes


def _property_kind(catalogue: Catalogue, bug: Bug) -> str:
    kinds: dict[str, str] = {prop.name: prop.kind for prop in catalogue.model.build({}).properties}
    return kinds.get(bug.property, "")


def _concerns_availability(catalogue: Catalogue, bug: Bug) -> bool:
    kind = _property_kind(catalogue, bug)
    stops = kind == "recoverable" or (bug.messages and kind == "at_rest")
    return bool(stops) and bug.kind != "textbook-mutation"
