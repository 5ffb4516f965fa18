# `pre-commit install` runs these before each commit. The extra `ci` pins these tools, so that hooks,
# .ci/run and editors never disagree about a version.
repos:
  - repo: local
    hooks:
      - id: ruff-check
        name: style
        entry: ruff check --fix
        language: system
        types_or: [python, pyi]
      - id: ruff-format
        name: format
        entry: ruff format
        language: system
        types_or: [python, pyi]
      - id: mypy
        name: types
        # On an ordinary install, for mypy does not see an editable one whose folders have other names.
        entry: nox -s types
        language: system
        types_or: [python, pyi]
        pass_filenames: false
      - id: pages
        name: pages made from models
        entry: python docs/make_pages.py
        language: system
        files: ^(models|properties|docs)/
        pass_filenames: false
