# For other repositories: a job that has `uses:` with the address of this file; docs/operators/check-my-cluster.md shows how.
name: Audit of clusters

on:
  workflow_call:
    inputs:
      path:
        description: A file or folder.
        type: string
        default: .
      fail-on:
        description: The mildest verdict that fails the job, as of splitbrain audit --fail-on.
        type: string
        default: violated
      baseline:
        description: A file with verdicts that are accepted.
        type: string
        default: ""
      package:
        description: The pip requirement for splitbrain, such as a Git URL with a tag.
        type: string
        required: true

permissions:
  # In a private repository, upload-sarif reads the workflow's run.
  actions: read
  contents: read
  security-events: write

jobs:
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - name: Install
        env:
          PACKAGE: ${{ inputs.package }}
        # Compiled ahead, which several checks side by side would each have done.
        run: python -m pip install "$PACKAGE" && splitbrain warmup
      - name: Audit
        env:
          AUDITED: ${{ inputs.path }}
          FAIL_ON: ${{ inputs.fail-on }}
          BASELINE: ${{ inputs.baseline }}
        run: |
          code=0
          splitbrain audit "$AUDITED" --fail-on "$FAIL_ON" ${BASELINE:+--baseline "$BASELINE"} \
            --out "$RUNNER_TEMP/audit" || code=$?
          cat "$RUNNER_TEMP/audit/audit.md" >> "$GITHUB_STEP_SUMMARY"
          exit $code
      # At the lines of the pull request.
      - uses: github/codeql-action/upload-sarif@v4
        if: always()
        with:
          sarif_file: ${{ runner.temp }}/audit/audit.sarif
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: audit
          path: ${{ runner.temp }}/audit
