"""Reads deployments as `audit` and `check --config` do, without searching."""

from pathlib import Path

import pytest

from splitbrain.audit.checking import judge, prepare_all
from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.reader_adapter import adapt
from splitbrain.configuration.secrets import Secrets
from splitbrain.errors import ConfigurationError
from splitbrain.failures.evaluation import Policy
from splitbrain.failures.named import prepare_named
from splitbrain.failures.searcher import Searcher
from splitbrain.failures.systems import installed_systems
from splitbrain.loading.registry import find
from splitbrain.search.request import SearchRequest
from tests.support.places import SHARED

SYSTEMS = installed_systems()
_SKIP_WITHOUT_CORPUS = pytest.mark.skipif(
    not SHARED.is_dir(), reason="not on this machine: the corpus of real files is absent"
)
#: The marks of a case that reads the optional corpus, in a test that has other cases too.
CORPUS_MARKS = (pytest.mark.release, _SKIP_WITHOUT_CORPUS)


def needs_corpus(test):
    """Mark a test whose cases all read the optional corpus."""
    return pytest.mark.release(_SKIP_WITHOUT_CORPUS(test))


def write(folder: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return folder


def inventory(*paths, **options):
    """`.found.nodes`, `.found.problems` and `.skipped` of these paths."""
    return Inventory(SYSTEMS, **options).read([str(path) for path in paths])


def audited(*paths, **options):
    """A `Prepared` for each cluster: `.checks` (`.spec`, `.values`), `.problems`, `.target.cluster`."""
    return prepare_all(inventory(*paths, **options))


def with_unread(*paths, **options):
    """The rows of `audited`, and the problems of the files that are listed as unread."""
    found = inventory(*paths, **options)
    return prepare_all(found), found.found.problems


def configured(model, *paths, **settings):
    """The `Prepared` of `check MODEL --config PATH --set NAME=VALUE`. Raises ConfigurationError."""
    options = [(name, str(value)) for name, value in settings.items()]
    secrets = Secrets()
    try:
        return prepare_named(find(model), [str(path) for path in paths], options, secrets)
    except ConfigurationError as error:
        error.args = (secrets.redact(str(error)),)  # As the command line prints it.
        raise


def judged(prepared, **policy):
    """The `Judgement` of a `Prepared`. The whole test run shares the results of equal searches."""
    # A user's table relies on the checks of determinism that this makes.
    searcher = Searcher(SearchRequest(trusts_catalogue=False))
    return judge(prepared, searcher, Policy(**policy))


def read_documents(names, reader, environ):
    """The documents that a `Reader` plug-in gets for `--config NAME`."""
    system = adapt(reader, "")
    found = Inventory([system], environ, expected=system).read(names).found
    for problem in found.problems:
        raise ConfigurationError(str(problem))
    return tuple(node.document for _, node in found.nodes)


def family(diagnostic):
    """A finding's rule id, with one id for all causes that keep nodes from starting or meeting."""
    rule = diagnostic.rule
    meets = rule.startswith(("network/", "identity/", "security/", "startup/", "probe/readiness"))
    return "network/unreachable" if meets and rule != "network/virtual-ip" else rule


def notable(diagnostics):
    """The findings without that about volumes, which most small deployments of the tests lack."""
    return [d for d in diagnostics if "on no named volume" not in d.message]
