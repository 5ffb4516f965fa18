"""Programs that are not interpreted: wrappers, harmless commands and everything else."""

import re
from collections.abc import Sequence
from posixpath import basename

from splitbrain.configuration.diagnostics import Cause, unknown
from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.filesystem import PROVIDE
from splitbrain.configuration.shell.text import UNKNOWN, is_known, placeholder, render

SHELLS = ("sh", "bash", "ash", "dash", "ksh", "zsh")

#: Commands that leave the content of files alone, and are assumed to succeed.
SILENT = re.compile(
    r"sleep|chown|chmod|chgrp|ulimit|umask|trap|wait|shopt|sync|sysctl|dos2unix|rmdir|clear|disown"
    r"|apt|apt-get|apk|yum|dnf|microdnf|useradd|usermod|groupadd|adduser|addgroup|logger"
    r"|update-rc\.d|chkconfig|insserv|rc-update|apt-mark|passwd|groupmod|setfacl|firewall-cmd|ufw"
    r"|add-apt-repository|apt-add-repository|yum-config-manager|restorecon|chcon|setcap|semanage"
)
#: Commands that leave the content of files alone, with an unknown result.
QUERIES = re.compile(
    r"nc|ncat|netcat|ping|nslookup|dig|host|ip|ifconfig|netstat|ss|lsof|telnet|date|whoami|uname"
    r"|id|getent|stat|df|du|ps|pgrep|pidof|kill|pkill|killall|which|type|hash|command|nproc|free"
    r"|diff|cmp|jq|base64|md5sum|sha\d+sum|uuidgen|tput|bc|more|less|file|systemctl|service"
    r"|(?:\w+\.)?kubectl|microk8s|k3s|oc|helm|docker|docker-compose|podman|nerdctl|cub|[\w-]+(?:-cli|Cli\.sh|-stop\.sh)"
    r"|journalctl|kind|kubeadm|minikube|docker-machine|update-alternatives|mvn|gradle|wait-?for[\w.-]*"
)
#: Programs that are likely to write settings or start servers without naming them.
_LAUNCHERS = re.compile(
    r"(?:.*[-_.])?(?:confd|config|configure|setup|init|entrypoint|start|startup|run|launch|bootstrap"
    r"|server|template|supervisord|runsvdir|svscan)(?:[-_.].*)?"
)
#: Well-known tools, which change only the files that they name wherever they are installed.
TOOLS = re.compile(
    r"cfssl(?:json|-certinfo)?(?:_[\d._]*linux[\w-]*)?|openssl|keytool|pip[\d.]*|(?:patroni|calico|cri|istio)ctl|cilium|ctr|psql|initdb"
    r"|pg_(?:ctl|ctlcluster|isready|basebackup|dropcluster|createcluster)|create(?:db|user)"
    r"|postgresql[\d.-]*-setup|apt\.postgresql\.org\.sh|get[-_]helm[\w.-]*"
    r"|\w+[_-]exporter|prometheus|telegraf|vault|nomad|envoy|aws|gsutil"
)
#: Mounts a disk, which is empty at a new machine's first start.
_DISK = re.compile(
    r"mount (?!.*(?:bind|:|//|loop|-B|-t (?!ext\d|xfs|btrfs)|/dev/(?:sr|cdrom)|(?i:label))).*"
)
_INTERPRETERS = re.compile(r"python[\d.]*|perl|ruby|node|php")
#: An option of `su` that takes a value, and the value if it is attached.
_SU_OPTION = re.compile(
    r"(?s)(-[flmpP]*[cgGsw]|--(?:(?:session-)?command|shell|(?:supp-)?group|whitelist-environment))=?(.*)"
)
_RUNUSER = re.compile(r"-u|--user")

#: Wrapper -> its options that take a value, and the number of operands before the command.
_WRAPPERS = {
    "exec": ("-a", 0), "command": ("", 0), "builtin": ("", 0), "nohup": ("", 0), "time": ("", 0),
    "setsid": ("", 0), "busybox": ("", 0), "stdbuf": ("-o -e -i", 0), "tini": ("-p -e", 0),
    "dumb-init": ("-r --rewrite", 0), "nice": ("-n", 0), "ionice": ("-c -n", 0), "numactl": ("-i", 0),
    "env": ("-u", 0), "sudo": ("-u -g", 0), "setpriv": ("--reuid --regid", 0), "chpst": ("-u", 0),
    "gosu": ("", 1), "su-exec": ("", 1), "taskset": ("", 1), "timeout": ("-s -k", 1), "chroot": ("", 1),
    "dockerize": ("-wait -timeout -wait-retry-interval -stdout -stderr", 0), "strace": ("-o -e", 0),
    "screen": ("-S -dmS", 0), "sshpass": ("-p -f", 0),
}  # fmt: skip


def unwrap(words: Sequence[str]) -> list[str] | None:
    """Return the command that a wrapper runs, or None if `words` is no wrapper."""
    name = basename(words[0])
    rest = list(words[1:])
    if name in ("su", "runuser") and not any(map(_RUNUSER.match, rest[:3])):
        return _switched(rest)
    if (command := _delimited_command(name, rest)) is not None:
        return command
    writes_files = name == "dockerize" and "-template" in rest
    loads_variables = name == "chpst" and any(word.startswith("-e") for word in rest)
    only_looks_up = name == "command" and rest[:1] in (["-v"], ["-V"])
    if name not in _WRAPPERS or writes_files or loads_variables or only_looks_up:
        return None
    valued, operands = _WRAPPERS[name]
    while rest and rest[0].startswith("-"):
        del rest[: 2 if rest[0] in valued.split() else 1]
    return rest[operands:] or ([":"] if name == "exec" else None)


def _delimited_command(name: str, rest: list[str]) -> list[str] | None:
    """Return a command that a wrapper takes as one argument, in an option or after `--`."""
    # `tmux new -d 'server a.conf'`
    if (
        name == "tmux"
        and rest[:1] in (["new"], ["new-session"], ["new-window"])
        and " " in rest[-1]
    ):
        return ["sh", "-c", rest[-1]]
    # `start-stop-daemon --start --exec server -- a.conf`
    if name == "start-stop-daemon" and {"--start", "-S"} & {*rest} and "--exec" in rest[:-1]:
        arguments = rest[rest.index("--") + 1 :] if "--" in rest else []
        return [rest[rest.index("--exec") + 1], *arguments]
    # `daemon -X 'server a.conf'`
    if name == "daemon" and "-X" in rest[:-1]:
        return ["sh", "-c", rest[rest.index("-X") + 1]]
    # `./wait-for-it.sh a:1 -- server`
    if name.startswith(("wait", "daemon", "runuser", "gnome-terminal")) and "--" in rest:
        return rest[rest.index("--") + 1 :]
    return None


def _switched(words: list[str]) -> list[str] | None:
    """Return what `su` runs. Its options may follow its operands, and the last command counts."""
    command = None
    operands = []
    while words:
        word = words.pop(0)
        if word == "--":
            operands += words
            break
        if option := _SU_OPTION.fullmatch(word):
            value = option[2] or (words.pop(0) if words else "")
            command = value if option[1].endswith(("c", "command")) else command
        elif not word.startswith("-"):
            operands.append(word)
    if command is not None:
        return ["bash", "-c", command, *operands[1:]]
    # The user's shell gets the other operands, so it runs the first as a script.
    return (
        ["bash", *operands[1:]] if "".join(operands[1:2]).startswith("-") else operands[1:] or None
    )


def remote_command(words: Sequence[str]) -> list[str]:
    """Return the target and then the command of a `docker exec` or `kubectl exec`, if it is one."""
    clients = ("docker", "docker-compose", "podman", "kubectl", "oc")
    if basename(words[0]) not in clients or "exec" not in words or "run" in words[:3]:
        return []
    rest = list(words[words.index("exec") + 1 :])
    command = rest[rest.index("--") + 1 :] if "--" in rest else []
    while rest and rest[0].startswith("-"):
        del rest[
            : 2
            if re.fullmatch("-[euwnc]|--(?:env|user|workdir|index|namespace|container)", rest[0])
            else 1
        ]
    if not command and len(rest) < 2:
        return []
    return [*(rest[:1] or [""]), *(command or rest[1:])]


def ssh_command(words: Sequence[str]) -> str:
    """Return the command that `ssh` sends; `sh` if it sends its standard input."""
    rest = list(words[1:])
    host = False
    while rest and (rest[0].startswith("-") or not host):
        host |= not rest[0].startswith("-")
        del rest[: 2 if re.fullmatch(r"-[a-zA-Z]*[BbcDEeFIiJLlmOopQRSWw]", rest[0]) else 1]
    return " ".join(rest) or "sh"


def is_script(words: Sequence[str], image: str = "") -> bool:
    """Whether a command looks like the user's own code, which could do anything."""
    path = words[0]
    name = basename(words[0])
    pip = re.match(r"(?:-m pip|(?:\S*/)?get-pip\.py)(?: |$)", " ".join(words[1:3]))
    if (name, *words[1:2]) == ("vault", "agent"):
        return True  # It renders templates to any path.
    waits = (name, *words[1:2]) == ("cloud-init", "status")
    if TOOLS.fullmatch(name) or waits or (name.startswith("python") and pip):
        return False
    if not image and re.fullmatch(r"(?:start|restart|stop) [a-z][\w-]*", " ".join(words)):
        return False  # Upstart
    if _INTERPRETERS.fullmatch(name):
        return len(words) > 1 and not any(
            re.fullmatch(r"-\w*[ce]|-|--version", word) for word in words
        )
    if image and name.endswith(".sh") and "/" not in path and name.partition("-")[0] not in image:
        return True  # an image's own scripts are named after it
    if image and re.search(r"\.(?:py|rb|pl|js|php)$", name):
        return True
    installed = "/" not in path or re.search(r"(?:^|(?<!/local)/)s?bin/[^/]+$", path)
    return not installed or not is_known(name) or bool(_LAUNCHERS.fullmatch(name))


def may_write(call: Call) -> bool:
    """Whether a command that could not be interpreted may change the files that it names."""
    # A server on a host does not start without its file, so deleting cannot change its settings.
    if call.state.host and call.name in ("find", "xargs") and {"rm", "-delete"} & {*call.words}:
        return False
    if {"scp", "rsync"} & {call.name, *call.words[:3]} and ":" in call.words[-1]:
        return False
    # These act on a virtual machine, to which they only copy a script, or on which they run it.
    if re.match(
        r"gcloud compute|multipass|lxc|incus|vagrant", " ".join((call.name, *call.words[1:2]))
    ):
        named = re.findall(r"\S*(?:/|\.[a-z]+\b)\S*", " ".join(call.arguments))
        edits = re.search(r">|\b(?:sed|tee|cp|mv|pull|perl|awk)\b", " ".join(call.arguments))
        return bool(edits) or not all(re.search(r"\.sh\b", path) for path in named)
    writing = {
        "sed": r"^-[a-zA-Z]*i|^--in-place|[/;\sg]w\s",
        "awk": r"inplace|>|system",
        "find": r"^-(?:delete|fprint)|^(?:sed|rm|mv|cp|sh|bash|perl)$",
        "yq": r"^-[a-zA-Z]*[is]|^--in-?place|^w(?:rite)?$",
        "tmux": r">|\b(?:sed|tee|cp|mv)\b",
        "gpg": r"^-o|^--output",
        "sort": r"^-\w*o|^--output",
        "uniq": r"^(?!uniq$)[^-]",
        "curl": r"^-[a-zA-Z]*[oO]|^--(?:output|remote-name)",
    }
    return any(re.search(writing.get(call.name, ""), word) for word in call.words)


def is_silent_without_input(call: Call) -> bool:
    """Whether a filter prints nothing for an empty input, whatever its pattern or program."""
    always_prints = {"awk": r"BEGIN|END", "grep": r"^-\w*c|^--count", "egrep": r"^-\w*c|^--count"}
    if call.name not in (*always_prints, "sed", "cut", "head", "tail", "tr"):
        return False
    files = (call.state.files.get(word) for word in call.arguments if len(word) < 256)
    if any(file and not file.directory for file in files):
        return False
    pattern = always_prints.get(call.name, r"^-\w*i|^--in-place")
    return not any(re.search(pattern, word) for word in call.arguments)


def spoil_named(call: Call, extra: str = "") -> None:
    """Make every file and folder that a command names, in its arguments or in `extra`, unknown."""
    state = call.state
    if state.files.provided.guest and _DISK.fullmatch(" ".join((call.name, *call.arguments))):
        hidden = f"{state.files.resolve(call.arguments[-1])}/"
        if not any(path.startswith(hidden) for path in state.files.changes):
            return
    problem = unknown(
        call.place, "this command may change the file, and is not interpreted", PROVIDE
    )
    opens_editor = call.name in ("vi", "vim", "nano", "emacs") and len(call.arguments) == 1
    if opens_editor and state.stdin is None:
        problem = unknown(call.place, Cause.BY_HAND, PROVIDE)
    if call.name in ("tar", "unzip", "patch") and not {"-C", "-d"} & set(call.words):
        state.files = state.files.spoil(".", problem)
    for word in (*call.arguments, extra):
        text = re.sub(r"\w+://\S*/|\w+://\S*|^-\w(?=/)", " ", word)
        for path in dict.fromkeys(re.findall(r"[^\s'\"=,:;()<>|]{1,1000}", text)):
            if _may_be_path(path, call, is_whole_word=path == word):
                state.files = state.files.spoil(path.replace("*", placeholder("files")), problem)


def _may_be_path(text: str, call: Call, *, is_whole_word: bool) -> bool:
    """Whether an argument, or a part of one, may name a file or folder."""
    if text.startswith("-") or not (is_whole_word or re.search(r"\w", text)):
        return False
    if UNKNOWN.fullmatch(text):
        runs_code = call.name in ("sed", "awk") or _INTERPRETERS.fullmatch(call.name)
        return bool((runs_code and is_whole_word) or re.search("(?i)conf|cfg|file", render(text)))
    return bool(re.search(r"/|\.[a-z]+$", text) or (is_whole_word and call.state.files.get(text)))
