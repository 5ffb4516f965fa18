"""The symptoms and common causes of bugs, in the words that operators search for."""

import re

from splitbrain.catalogue.words import words_of

SPLIT_BRAIN = "split-brain"
DATA_LOSS = "data-loss"
UNAVAILABLE = "availability"
STALE_READ = "stale-read"
FLAPPING = "flapping"
FALSE_SUSPICION = "false-suspicion"
LATE_MESSAGE = "late-message"

#: The words in a property's name that give its symptom.
_PROPERTIES = {
    SPLIT_BRAIN: r"split_brain|second_master|election_safety|fencing|diverge|converge|agree"
    r"|^one_(?:leader|master|primary|broker|cluster|vote)|only_the_leader|minority_stops",
    DATA_LOSS: r"surviv|^acknowledged_|^committed_(?:is|entries)|^commits_reach|rollback"
    r"|leader_completeness|state_machine_safety|live_instances|writes_are_copied",
    UNAVAILABLE: r"^(?:the_)?cluster_(?:forms|continues)|are_served|settles|blocked|can_be_won"
    r"|no_process_fails",
    STALE_READ: r"reads",
    FLAPPING: r"^a_working_leader",
    FALSE_SUSPICION: r"^a_working_leader",
}
#: A violation of these kinds of property means that progress has stopped.
_PROGRESS_KINDS = ("recoverable", "eventually", "eventually_always")
_DATA = r"(?:data|writes?|messages?|records?|documents?|updates?|keys)"
#: Copies differ after two leaders have written, or after one member has lost a write.
_INCONSISTENT = (
    rf"(?:inconsisten(?:t|cy|cies)|diverge(?:d|nt|nce|s)?|diverging|out of sync)(?: {_DATA})?"
    rf"|(?:different|corrupt(?:ed)?) {_DATA}|{_DATA} (?:differs?|mismatch|corruption)"
)
_MESSAGE = r"(?:messages?|repl(?:y|ies)|responses?|answers?|votes?|heartbeats?|requests?|victory)"
_LATE = r"(?:late|delayed|stale|expired|outdated|old)"
#: The words of a sentence that say nothing about its cause.
_FILLER = re.compile(
    r"an?|the|my|our|i|we|it|in|on|of|at|to|for|from|with|and|between|across|among|after|during|when"
    r"|why|is|are|was|were|has|have|had|does|gets?|got|sees?|shows?|returns?|some|data"
    r"|how|what|can|be|but|by|that|must|uses?|prevent|avoid|problems?|bugs?|algorithm"
    r"|(?:cluster|ensemble|node|member|server)s?"
)
#: The phrases for each symptom, in lower case and without punctuation.
_PHRASES = {
    SPLIT_BRAIN: r"split ?brain|brain split"
    r"|(?:two|multiple|several|dual|double) (?:leaders?|masters?|primar(?:y|ies)|clusters)"
    rf"|{_INCONSISTENT}",
    DATA_LOSS: rf"{_DATA} ?(?:(?:is|are|was|were) )?(?:loss|lost|missing|gone|disappear(?:s|ed)?)"
    rf"|(?:lost|loses?|losing|loss of|missing) {_DATA}|{_INCONSISTENT}",
    UNAVAILABLE: r"unavailable|(?:un)?availability|outage|downtime|stuck|cluster down"
    r"|no (?:leader|master|primary|quorum|failover)|quorum los[st]|lost quorum",
    STALE_READ: r"stale reads?",
    FLAPPING: r"(?:leader )?flapping|(?:frequent|repeated) elections",
    FALSE_SUSPICION: r"(?:false|fake|feign(?:ed|s)?|apparent|pseudo) (?:death|dead)"
    r"|false (?:suspicions?|positives?|failovers?|failure(?: detection)?)|suspended animation"
    r"|(?:falsely|wrongly|mistakenly) (?:suspect(?:ed|s)?|(?:declared |considered )?dead)"
    r"|(?:appears?|seems?|presumed|plays?|playing) dead"
    r"|(?:paused|frozen|hung|unresponsive|overloaded|zombie) (?:leader|master|primary)",
    LATE_MESSAGE: rf"{_LATE} (?:election )?{_MESSAGE}"
    rf"|{_MESSAGE} (?:(?:is|are|arrives?) )?(?:{_LATE}|delays?|latency|expiry)"
    r"|(?:message|reply|response) timeouts?",
}


def symptoms_of(property_name: str, kind: str) -> set[str]:
    """Return the symptoms of a property's violation."""
    found = {symptom for symptom, words in _PROPERTIES.items() if re.search(words, property_name)}
    if kind in _PROGRESS_KINDS and not found:
        return {UNAVAILABLE}
    return found


def causes_in(title: str, story: str) -> set[str]:
    """Return the causes that a bug names. Many a story has a late message that is not the cause."""
    texts = {FALSE_SUSPICION: f"{title} {story}", LATE_MESSAGE: title}
    return {cause for cause, text in texts.items() if _names(" ".join(words_of(text)), cause)}


def _names(text: str, symptom: str) -> bool:
    return bool(re.search(rf"\b(?:{_PHRASES[symptom]})\b", text))


def split_query(query: str) -> tuple[set[str], list[str]]:
    """Return the symptoms that a query names, and its other words that may name a cause."""
    text = " ".join(words_of(query))
    symptoms = {symptom for symptom in _PHRASES if _names(text, symptom)}
    others = re.sub(rf"\b(?:{'|'.join(_PHRASES.values())})\b", "", text).split()
    return symptoms, [word for word in others if not _FILLER.fullmatch(word)]
