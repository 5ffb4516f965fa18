"""Support for programs and files written for release 34e2fff. Other runs do not import it."""
