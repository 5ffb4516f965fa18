"""The options of TLC, Apalache, SPIN, Quint, pytest and our other commands, with their equivalents."""

from typing import NamedTuple


class Equivalent(NamedTuple):
    """What to write for some guessed options."""

    #: In lower case and without leading dashes, separated by spaces.
    guesses: str
    #: Completes "write ...". If it begins with an option, only commands that have it give this advice.
    form: str
    #: Restricts the advice further, since an option such as --out differs between commands.
    commands: tuple[str, ...] = ()


_WRITE_TRACES = ("check", "simulate", "replay", "validate")
_SEARCH = ("check", "sweep")
_TAKE_MODEL = (*_SEARCH, "simulate", "graph", "prove", "validate", "show")

EQUIVALENTS = (
    Equivalent(
        "invariant invariants inv prop properties temporal ltl liveness safety witnesses k",
        "--property NAME",
    ),
    Equivalent("all", "--all-properties"),
    Equivalent("constant constants const cinit param parameter define knob", "--set NAME=VALUE"),
    Equivalent("n servers replicas size", "--nodes N"),
    Equivalent("faults failures", "--crashes N"),
    Equivalent("faults failures", "--partitions N"),
    Equivalent("loss lossy", "--drops N"),
    Equivalent("simulate simulation", "--search random"),
    Equivalent("fuzz bitstate swarm", "--search hunt"),
    Equivalent("dfid", "--search dfs"),
    Equivalent("por partial-order", "--reduce"),
    Equivalent("noreduce", "--no-reduce"),
    Equivalent("keep-going no-fail-fast maxfail", "--continue"),
    Equivalent("j n jobs threads cores parallel numprocesses n-threads", "--workers N"),
    Equivalent("j n workers threads cores parallel numprocesses n-threads", "--jobs N"),
    Equivalent("m max-steps steps max-depth length", "--depth N"),
    Equivalent("u max-steps depth max-depth length", "--steps N"),
    Equivalent("max-samples samples runs max-examples", "--walks N --search random"),
    Equivalent("timeout time max-time duration", "--time-limit SECONDS"),
    Equivalent("memory mem memlim memory-limit xmx", "--max-memory SIZE"),
    Equivalent("recover", "--resume DIR"),
    Equivalent("metadir", "--checkpoint DIR"),
    Equivalent("durations", "--profile"),
    Equivalent("verbosity", "--verbose"),
    Equivalent("q silent", "--quiet"),
    Equivalent("cache-clear", "--no-cache"),
    Equivalent("ignore", "--exclude PATTERN"),
    Equivalent("collect-only dry-run", "--list"),
    Equivalent("headless no-open", "--no-browser"),
    Equivalent("template language lang", "--adapter KIND"),
    Equivalent("format tool", "--json"),
    Equivalent("junitxml junit-xml", "--junit FILE"),
    Equivalent("junitxml junit-xml", "--format junit"),
    Equivalent("output save export", "--out PATH"),
    Equivalent("format svg draw diagram", "--out FILE.svg", (*_WRITE_TRACES, "graph")),
    Equivalent("png", "--out FILE.png", (*_WRITE_TRACES, "graph")),
    Equivalent("pdf", "--out FILE.pdf", (*_WRITE_TRACES, "graph")),
    Equivalent("graphviz dot", "--out FILE.dot", _WRITE_TRACES),
    Equivalent("graphviz dot dump", "--out FILE.dot", ("graph",)),
    Equivalent(
        "graphviz dot dump graph",
        "`splitbrain graph MODEL --out FILE.dot` for the state graph",
        ("check",),
    ),
    Equivalent("html", "--out FILE.html", _WRITE_TRACES),
    Equivalent("html", "--out DIR", ("audit", "regress")),
    Equivalent("mermaid", "--out FILE.mmd", _WRITE_TRACES),
    Equivalent("itf out-itf", "--out FILE.json", _WRITE_TRACES),
    Equivalent("trace dumptrace trail counterexample", "--out FILE.trace", ("check", "simulate")),
    Equivalent("csv", "--out FILE.csv", ("sweep",)),
    Equivalent("t replay loadtrace", "`splitbrain replay TRACE`", ("check", "simulate")),
    Equivalent("i interactive", "`splitbrain explore MODEL`", ("check", "simulate")),
    Equivalent("deadlock", "an @at_rest property to check the quiescent states", _SEARCH),
    Equivalent("x exitfirst fail-fast", "nothing: a search stops at the first violation", _SEARCH),
    Equivalent("model spec main", "the model as an argument: NAME or FILE.py:Class", _TAKE_MODEL),
    Equivalent("config file", "the path as an argument", ("audit", "init", "lint")),
    Equivalent("k match", "the names of rows or models as arguments", ("regress", "bless")),
    Equivalent("tb traceback full-trace pdb", "`--debug`"),
    Equivalent("v", "--version"),
    Equivalent("version", "`splitbrain --version`"),
    Equivalent("? h usage", "--help"),
)
