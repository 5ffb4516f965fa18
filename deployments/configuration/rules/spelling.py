"""Shows the names of settings as the user's files and versions have them."""

import re

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.system import SystemSpec

#: A short name, such as `port` or `journal`, is also a word of the sentences.
_NAME = re.compile(r"(?<![\w./-])(?:[A-Za-z]\w*(?:[.-]\w+)+|[a-z]+[A-Z]\w*|[a-z]{9,})")


class Spelling:
    """The names that a cluster has for the settings that systems call by one name."""

    def __init__(self, system: SystemSpec, cluster: Cluster) -> None:
        self._aliases: dict[str, str] = {}
        self._variables: dict[str, str] = {}
        for node in cluster.servers:
            self._aliases |= system.renamed(node)
        for node in reversed(cluster.servers):
            environment = node.process.environment if node.process else {}
            variables = {(v.place, v.value): name for name, v in environment.items()}
            for setting in node.document.settings.values():
                spec = system.schema.spec(setting.name)
                names = (spec.name, *spec.aliases) if spec else ()
                if setting.name in names and setting.form != "image":
                    self._aliases[names[0]] = setting.name
                variable = variables.get((setting.place, setting.value), setting.name)
                if variable != setting.name and setting.form != "image":
                    self._variables[setting.name] = variable

    def apply(self, text: str) -> str:
        """Replace each name by the alias in use, and add the variables that set it."""
        text = _NAME.sub(lambda name: self._aliases.get(name[0], name[0]), text)
        variables = dict.fromkeys(filter(None, map(self._variables.get, _NAME.findall(text))))
        if not (added := [name for name in variables if name not in text]):
            return text
        full_stop = "." if text.endswith(".") else ""
        return f"{text.removesuffix('.')} ({', '.join(added)}){full_stop}"

    def of(self, diagnostic: Diagnostic) -> Diagnostic:
        """Apply it to a finding."""
        return evolve(
            diagnostic, message=self.apply(diagnostic.message), fix=self.apply(diagnostic.fix)
        )
