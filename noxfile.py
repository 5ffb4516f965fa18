"""Quick checks, each in its own environment. `nox -l` lists them."""

import nox

nox.options.sessions = ["lint", "types", "smoke", "docs"]
nox.options.reuse_existing_virtualenvs = True
PYTHONS = ["3.14", "3.15"]


@nox.session
def lint(session: nox.Session) -> None:
    """Check style and format."""
    session.install(".[ci]")
    session.run("ruff", "check", ".")
    session.run("ruff", "format", "--check", ".")


@nox.session
def types(session: nox.Session) -> None:
    """Check types and the import contracts, which both need a regular install."""
    session.install(".[test,ci]")
    session.run("mypy")
    session.run("python", "-m", "tests.types.manual")
    session.run("lint-imports", "--no-cache")


@nox.session
def smoke(session: nox.Session) -> None:
    """Run the tests that cover most in a minute."""
    session.install(".[test,ci]")
    session.run("pytest", "--tier", "release", "-m", "smoke", *session.posargs)


@nox.session(python=PYTHONS)
def tests(session: nox.Session) -> None:
    """Run the README's tests on each Python that there is."""
    session.install(".[test]")
    session.run("pytest", "-n", "auto", *session.posargs)


@nox.session
def docs(session: nox.Session) -> None:
    """Build the documentation; a link that leads nowhere is an error."""
    session.install(".[docs]")
    session.run("python", "docs/make_site.py")
    session.run("zensical", "build", "--strict")
