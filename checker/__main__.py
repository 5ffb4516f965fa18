"""`python -m splitbrain`."""

from splitbrain.cli.main import main

if __name__ == "__main__":
    main()
