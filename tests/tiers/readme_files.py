"""The files that the README's tier imports. A test in any other file first runs in CI.

Collecting all files would take a third of that tier's time, and need further packages.
"""

from fnmatch import fnmatch

#: Below tests/. These files may need no package beyond the extra `test`.
PATTERNS = (
    # The rules that grant a pass.
    "*_rules.py",
    "implementation/test_views.py",
    "loading/test_lazy_imports.py",
    # The core.
    "spec/*",
    "semantics/*",
    "properties/*",
    "models/*/*",
    "search/test_reference.py",
    "search/test_symmetry.py",
    "test_api.py",
    # The readers: the shared layer, and the settings of each system.
    "configuration/*",
    "systems/*/test_*inputs.py",
    "systems/*/test_read*.py",
    "systems/*/test_settings.py",
    "systems/*/test_deployments.py",
    # The engines, compared with each other and with an interpreter.
    "table/test_agreement.py",
    "table/test_visiting.py",
    "oracle/test_oracle.py",
    # The README's first check, and rows of the catalogues.
    "test_readme.py",
    "catalogue/test_rows.py",
)


def is_in_readme_tier(file):
    return any(fnmatch(file, pattern) for pattern in PATTERNS)
