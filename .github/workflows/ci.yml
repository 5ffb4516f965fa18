name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # All that must pass before a change lands, as on anybody's own machine.
  complete:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      # .ci/run installs these only as root. The runner has Chrome instead of Chromium.
      - run: . .ci/tools && sudo apt-get update && sudo apt-get install --yes "${tested_programs[@]}"
      - run: .ci/run

  # .ci/run has no time left for a second Python.
  newest-python:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: python -m pip install ".[test]" && python -m pytest -n auto

  smoke:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
        python: ["3.14", "3.15"]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - run: python -m pip install ".[test,ci]"
      - run: python -m pytest --tier release -m smoke
      - run: python -m pytest --tier release tests/host/test_acceptance.py
