"""Reads the `messages.toml` beside each system, which maps its errors and settings to rules."""

import tomllib
from collections.abc import Mapping, Sequence
from importlib import metadata, resources
from typing import TYPE_CHECKING, Any

from attrs import frozen

from splitbrain.catalogue.words import has_phrase

if TYPE_CHECKING:
    from splitbrain.configuration.system import SystemSpec


@frozen
class ServerMessage:
    """An error of a server or its clients, and the rules that find its possible causes.

    texts: its wordings. Catalogue rows have the first one in their `messages`.
    """

    texts: Sequence[str]
    meaning: str
    rules: Sequence[str] = ()


@frozen(eq=False)
class Guide:
    """The messages and rules of one system.

    rules: the meaning of each id.
    settings: the names of the settings that each rule concerns.
    symptoms: the rules that find a cause of each symptom.
    """

    name: str
    system: SystemSpec
    rules: Mapping[str, str]
    messages: Sequence[ServerMessage]
    settings: Mapping[str, Sequence[str]]
    symptoms: Mapping[str, Sequence[str]]


def quoted_messages(text: str, guides: Sequence[Guide]) -> list[tuple[Guide, ServerMessage]]:
    """Return the known messages that a text contains."""
    return [
        (guide, message)
        for guide in guides
        for message in guide.messages
        if any(has_phrase(text, wording) for wording in message.texts)
    ]


def _message(table: Mapping[str, Any], symptoms: Mapping[str, Sequence[str]]) -> ServerMessage:
    """A message leads to its own rules first, and then to every cause of the symptoms that it shows."""
    rules = [*table.get("rules", ())]
    for symptom in table.get("shows", ()):
        rules.extend(symptoms[symptom])
    return ServerMessage(table["texts"], table["meaning"], [*dict.fromkeys(rules)])


def installed_guides() -> list[Guide]:
    """Return the guide of each shipped system."""
    # Importing the readers is slow, and only a search for words needs them.
    from splitbrain.audit.rules import RULES
    from splitbrain.configuration.rules.assumptions import APART, DENIALS
    from splitbrain.configuration.rules.causes import SHARED
    from splitbrain.failures.systems import GROUP

    guides = []
    for entry in sorted(metadata.entry_points(group=GROUP), key=lambda entry: entry.name):
        if not entry.module.startswith("splitbrain."):
            continue
        system = entry.load()
        folder = resources.files(entry.module.rpartition(".")[0])
        data = tomllib.loads((folder / "messages.toml").read_text(encoding="utf-8"))
        symptoms = data["symptoms"]
        apart = [id for id in SHARED if DENIALS.get(id) == APART and id not in system.exempt]
        symptoms["unreachable"] += apart
        messages = [_message(table, symptoms) for table in data["message"]]
        cited = {*SHARED, *data["settings"], *(id for m in messages for id in m.rules)}
        cited.update(*symptoms.values())
        shared = {id: RULES[id] for id in RULES if id in cited and id not in system.exempt}
        guides.append(
            Guide(entry.name, system, system.rules | shared, messages, data["settings"], symptoms)
        )
    return guides
