"""Files of Elasticsearch, real ones and one of each kind, each with the outcome that is right.

`exit`: of `splitbrain check`; `nodes` and `versions`: the numbers of master-eligible nodes and the
versions that are checked; `phrase`: text that the message or the answer must contain; `why`: a reason
that an Elasticsearch operator would accept.
"""

from typing import NamedTuple


class Expected(NamedTuple):
    exit: int
    nodes: tuple[int, ...]
    versions: str
    phrase: str
    why: str


ALL, OLD, NEW = "6.x 2.x 1.7 1.3", "2.x 1.7 1.3", "6.x"
ZEN2 = "zen2"
LONE_ZEN2 = Expected(0, (1,), ZEN2, "node", "it looks for no other node")
THREE_ZEN2 = Expected(0, (3,), ZEN2, "holds", "three nodes with one bootstrap list")
NO_SEEDS = Expected(20, (3,), ZEN2, "seed_hosts is not set", "the nodes may never meet")
EDGE_1 = "holds with 1 master-eligible node, violated from 2"
EDGE_3 = "holds up to 3 master-eligible nodes, violated from 4; specify --set nodes=N"
NOT_SET = "discovery.zen.minimum_master_nodes is not set"


def refused(phrase: str, why: str) -> Expected:
    return Expected(10, (), "", phrase, why)


#: One small file of each kind, in files/ beside this file.
OWN = {
    "empty.yml": refused("no setting of Elasticsearch in this file", "nothing was read"),
    "other-program.yml": refused("another program's", "nothing was read"),
    "compose.yml": Expected(20, (2, 3, 4), NEW, EDGE_3, "one service may run on each machine"),
    "configmap.yml": Expected(20, (2, 3, 4), ALL, "violated from 4", "no pod says how many there are"),
    "compose-cluster.yml": Expected(0, (3,), NEW, "known limit", "three services, 2 needed"),
    "compose-command.yml": Expected(12, (3,), "2.x", NOT_SET, "three copies of one service, no check"),
    "compose-ignored.yml": refused("does not pass its variables on", "it hands over only the command"),
    "compose-other.yml": refused("no node of Elasticsearch", "it is etcd's"),
    "cat-nodes.txt": refused("does not show discovery.zen.minimum_master_nodes", "files may set it"),
    "operator.yml": Expected(0, (3,), NEW, "holds", "ECK sets a majority"),
    "statefulset.yml": Expected(12, (4,), NEW, "so 2 nodes of 4", "four pods"),
    "deployment.yml": Expected(12, (3,), NEW, "one node alone", "three pods may be master, two not"),
    "chart-values.yml": Expected(0, (3,), NEW, "known limit", "the chart sets what it is told"),
    "helm-values.yml": THREE_ZEN2,
    "heredoc.sh": Expected(12, (3,), NEW, "is not set", "the script writes no check"),
    "unit.service": refused("elasticsearch.yml, which is not here", "the hosts stand in that file"),
    "nodes.json": Expected(0, (2,), NEW, "warning: unavailable", "the third may not become master"),
    "jinja-aside.yml": Expected(0, (3,), NEW, "known limit", "only names and paths are open"),
    "jinja-choice.yml": refused("a Jinja template", "the check may be left out"),
    "salt-pillar.yml": refused("a Salt pillar", "Salt makes the settings of it"),
    "beats.yml": refused("a Beats module file", "it is Metricbeat's"),
    "jinja.yml": refused("a Jinja template", "the number stands in no file yet"),
    "erb.yml": refused("an ERB template", "the number stands in no file yet"),
    "go-template.yml": refused("a Go template", "the number stands in no file yet"),
    "version-7.yml": Expected(20, (3,), ZEN2, "listens only on loopback", "no peer can reach it"),
    "version-8.yml": LONE_ZEN2,
    "opensearch.yml": LONE_ZEN2,
    "plugins-of-opensearch.yml": LONE_ZEN2,
    "no-vote.yml": refused("a node without a vote", "what decides stands in the masters' files"),
    "misspelt.yml": refused(
        "did you mean discovery.zen.minimum_master_nodes?", "the check was meant to be on"
    ),
    "variables.yml": refused(
        "variables MASTER (node.master, FILE:3), QUORUM (discovery.zen.minimum_master_nodes, FILE:5),"
        " SERVICE (",
        "all that decide are asked for at once, HOSTNAME is not one of them",
    ),
    "broken.yml": refused("has ， where YAML needs ,", "Elasticsearch does not start with it"),
    "hostname.yml": Expected(0, (3,), NEW, "known limit", "the name of a node decides nothing"),
    "majority.yml": Expected(0, (3,), NEW, "known limit", "2 of 3"),
    "one-host.yml": Expected(20, (1, 2), NEW, EDGE_1, "one host proves nothing"),
    "name-alone.yml": Expected(
        20, (1, 2), ALL, "violated from 2; specify --set nodes=N", "the version makes no difference"
    ),
    "one-name-for-many.yml": Expected(20, (2, 3, 4), NEW, EDGE_3, "a service stands for all"),
    "seed-elsewhere.yml": Expected(12, (2,), NEW, NOT_SET, "itself and another: two at least"),
    "others-listed.yml": Expected(12, (4,), NEW, "so 2 nodes of 4", "3 others and itself"),
    "expected-masters.yml": Expected(12, (5,), NEW, "2 nodes of 5", "the gateway waits for 5"),
    "minimum-alone.yml": Expected(20, (2, 3, 4), NEW, EDGE_3, "2 are enough up to 3"),
    "no-hosts.yml": Expected(20, (2, 3, 4), NEW, EDGE_3, "an empty list is legal"),
    "shipped-hosts.yml": Expected(20, (2, 3, 4), NEW, EDGE_3, "host1 and host2 are nobody's"),
    "host-twice.yml": Expected(0, (2, 3), NEW, "holds up to 3", "2 are enough for 2 and for 3"),
    "host-none.yml": Expected(0, (2, 3), NEW, "holds up to 3", "2 are enough for 2 and for 3"),
    "single-node.yml": Expected(0, (1,), NEW, "joins no other", "it joins nobody"),
    "local-node.yml": Expected(0, (1,), OLD, "joins no other", "it joins nobody"),
    "tab.yml": Expected(20, (2, 3, 4), NEW, EDGE_3, "6 reads a tab before a comment"),
    "version-2.yml": Expected(12, (3,), OLD, "old-election", "mlockall is refused from 5 on"),
    "version-unknown.yml": Expected(
        20, (3,), ALL, "version 5 or 6: holds; version 2, 1.4 to 1.7 or before 1.4: violated",
        "the same settings are safe from 5 on only",
    ),
    "versions-mixed.yml": Expected(12, (3,), ALL, NOT_SET, "unsafe in every version"),
    "twenty-hosts.yml": Expected(12, (20,), NEW, "3 nodes of 20", "each half has more than 3"),
    "rejoin.yml": Expected(12, (3,), "1.7", "1.4 to 1.7", "the setting exists in no other version"),
    "options.txt": Expected(12, (3,), NEW, "one node alone", "options of the command count"),
    "variables.env": Expected(0, (3,), NEW, "known limit", "the container passes them on"),
    "jvm-properties.txt": Expected(12, (2,), OLD, "one node alone", "-Des. ended with 5"),
    "cluster-settings.json": Expected(
        20, (2, 3, 4), ALL, "holds up to 3 master-eligible nodes, violated from 4", "transient counts"
    ),
}  # fmt: skip

NO_VOTE = refused("a node without a vote", "what decides stands in the masters' files")

#: Real files, as they were published.
REAL = {
    "elasticsearch-minimal/ab.yml": refused("no setting of Elasticsearch", "nothing was read"),
    "elasticsearch-minimal/cm.yml": Expected(
        20, (2, 3, 4), ALL, "violated from 4", "no pod says how many there are"
    ),
    "elasticsearch-minimal/data-node.yml": NO_VOTE,
    "elasticsearch-minimal/dc.yml": Expected(12, (2,), ZEN2, "never elects", "es1 has no node.name"),
    "elasticsearch-minimal/dup.yml": Expected(
        20, (2, 3), ALL, "version 5 or 6: holds up to 3", "es2 twice: 2 or 3 nodes"
    ),
    "elasticsearch-minimal/empty-hosts.yml": Expected(
        20, (2, 3, 4), ALL, "holds up to 3 master-eligible nodes, violated from 4", "nobody is listed"
    ),
    "elasticsearch-minimal/expected.yml": Expected(12, (5,), ALL, "2 nodes of 5", "5 are expected"),
    "elasticsearch-minimal/hostname.yml": Expected(
        20, (2, 3, 4), ALL, "holds up to 3 master-eligible nodes, violated from 4", "nobody is listed"
    ),
    "elasticsearch-minimal/j2.yml": refused("a Jinja template", "no number yet"),
    "elasticsearch-minimal/j2q.yml": refused("a Jinja template", "no number yet"),
    "elasticsearch-minimal/k8s.yml": Expected(
        20, (2, 3, 4), ALL, "holds up to 3 master-eligible nodes, violated from 4", "a service's name"
    ),
    "elasticsearch-minimal/local.yml": Expected(0, (1,), OLD, "joins no other", "it joins nobody"),
    "elasticsearch-minimal/old.yml": Expected(
        12, (3,), OLD, "old-election", "mlockall and index. are refused from 5 on"
    ),
    "elasticsearch-minimal/os.yml": NO_SEEDS,
    "elasticsearch-minimal/other-only.yml": Expected(20, (1, 2), ALL, EDGE_1, "one seed"),
    "elasticsearch-minimal/others.yml": Expected(
        20, (3,), ALL, "version 5 or 6: holds", "itself and two others"
    ),
    "elasticsearch-minimal/others4.yml": Expected(12, (4,), ALL, "2 nodes of 4", "itself and 3 others"),
    "elasticsearch-minimal/tab.yml": Expected(
        20, (2, 3, 4), "6.x 1.3", "holds up to 3 master-eligible nodes, violated from 4",
        "from 1.4 to 5 a tab is refused",
    ),
    "elasticsearch7/01.yml": Expected(0, (3,), ZEN2, "not the node.name", "two of three may match"),
    "elasticsearch7/03.yml": refused("(node.roles", "its role is a variable"),
    "elasticsearch7/05.yml": LONE_ZEN2,
    "elasticsearch7/07.yml": refused("neither an image nor a build", "it overrides another file"),
    "elasticsearch/01.yml": NO_VOTE,
    "elasticsearch/02.yml": refused("NODE_MASTER (node.master", "four of its variables decide"),
    "elasticsearch/04.yml": Expected(20, (1, 2), OLD, EDGE_1, "nobody is listed"),
    "elasticsearch/05.yml": Expected(
        20, (1, 2), OLD, "undetermined with 1 master-eligible node, violated from 2",
        "nobody is listed, and no shard has a replica",
    ),
    "elasticsearch/07.yml": LONE_ZEN2,
    "elasticsearch/08.yml": Expected(20, (1, 2), NEW, EDGE_1, "it lists itself: the first seed?"),
    "elasticsearch/10.yml": refused("MINIMUM_NUMBER_OF_MASTERS", "its variables decide"),
    "elasticsearch/11.yml": Expected(0, (1,), NEW, "joins no other", "single-node"),
    "elasticsearch/13.yml": Expected(20, (1, 2), OLD, EDGE_1, "EC2 finds the others, if any"),
    "elasticsearch/14.yml": Expected(20, (1, 2), NEW, EDGE_1, "a service's name"),
    "elasticsearch/16.yml": LONE_ZEN2,
    "elasticsearch/17.yml": Expected(20, (1, 2), ALL, EDGE_1, "1 is right for one node only"),
    "elasticsearch/19.yml": LONE_ZEN2,
    "elasticsearch/20.yml": Expected(0, (1,), NEW, "joins no other", "single-node"),
    "elasticsearch/22.yml": Expected(20, (1, 2), OLD, EDGE_1, "nobody is listed"),
    "elasticsearch/23.yml": Expected(20, (1, 2), OLD, EDGE_1, "1 is right for one node only"),
    "elasticsearch/25.yml": refused("a value that begins with * must be quoted", "no YAML"),
    "elasticsearch/26.yml": Expected(0, (8,), ZEN2, "holds", "three of eight seed hosts bootstrap"),
    "elasticsearch/28.yml": Expected(
        20, (2, 3), "6.x 2.x 1.7", "version 5 or 6: holds up to 3", "node3 twice: 2 or 3 nodes"
    ),
    "elasticsearch/29.yml": NO_VOTE,
    "elasticsearch/31.yml": refused("not valid YAML", "two copies run into each other"),
    "elasticsearch/32.yml": Expected(20, (2, 3, 4), NEW, EDGE_3, "2 are enough up to 3"),
    "elasticsearch/34.yml": Expected(0, (1,), NEW, "joins no other", "single-node"),
    "elasticsearch/35.yml": Expected(20, (1, 2), NEW, EDGE_1, "1 is right for one node only"),
    "elasticsearch/37.yml": refused("a Jinja template", "no values yet"),
    "elasticsearch/38.yml": refused("an ERB template", "no values yet"),
    "elasticsearch/40.yml": refused("(node.roles", "its role is a variable"),
    "elasticsearch/41.yml": LONE_ZEN2,
    "elasticsearch/43.yml": Expected(20, (1, 2), "6.x 2.x", EDGE_1, "nobody is listed"),
    "elasticsearch/44.yml": LONE_ZEN2,
    "elasticsearch/46.yml": refused("an ERB template", "and the file of a Rails application"),
    "elasticsearch/47.yml": refused("a Beats module file", "it is Metricbeat's"),
    "elasticsearch/49.yml": Expected(12, (6,), ALL, NOT_SET, "6 hosts, no check, in any version"),
    "elasticsearch/50.yml": Expected(12, (8,), "1.3", "2 nodes of 8", "8 hosts; tabs and mlockall"),
    "elasticsearch/52.yml": refused("has ， where YAML needs ,", "no YAML"),
    "elasticsearch/53.yml": Expected(20, (1, 2), ALL, EDGE_1, "one seed"),
    "elasticsearch/55.yml": Expected(
        20, (3, 4, 5, 6), OLD, "holds with 3 master-eligible nodes, violated from 4",
        "the hosts are those of the shipped file",
    ),
    "elasticsearch/56.yml": Expected(0, (3,), NEW, "known limit", "2 of 3, version 5 or 6"),
    "elasticsearch/58.yml": NO_SEEDS,
    "elasticsearch/59.yml": Expected(
        20, (3, 4, 5, 6), NEW, "violated from 6", "it lists itself; 3 are enough up to 5"
    ),
    "elasticsearch/61.yml": Expected(12, (2,), ALL, NOT_SET, "itself and another"),
    "elasticsearch/62.yml": Expected(
        20, (3, 4), ALL, "holds with 3 master-eligible nodes", "one of the four has lost its name"
    ),
}  # fmt: skip
