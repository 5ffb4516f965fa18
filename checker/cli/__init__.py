"""The command line: stdout is the result, stderr the progress.

`main.py` lists the commands, and imports only the one that runs. Each folder imports only those below
it:

- `commands/` has one file for each command.
- `reports/` prints results as text or JSON, and writes pictures.
- `options/` declares the shared options, and turns them into a plan.

`failure.py` turns exceptions into messages and exit codes, and `output.py` guards the streams.
`click_extensions.py` shortens the help, and gives advice on unknown commands and options.
"""
