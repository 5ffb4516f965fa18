"""The audit events that precede the start of a real thread."""

#: The first argument of each is the function that the thread runs.
THREAD_EVENTS = ("_thread.start_new_thread", "_thread.start_joinable_thread")
