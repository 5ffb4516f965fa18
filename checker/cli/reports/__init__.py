"""What the commands print and write.

`check_output.py` prints a single search, through `text_report.py` or `json_report.py`. A text report
ends with the table of assumptions, one next step and the verdict (`verdict.py`). That step is
`--deep` after a pass, and comes from `long_check.py` after an unfinished search. `table_report.py` and
`audit_report.py` print failure tables. `progress.py` and `status.py` write to stderr.
"""
