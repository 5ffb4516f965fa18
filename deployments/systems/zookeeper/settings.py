"""ZooKeeper's settings, as of 3.9. The server turns any other name into a Java property."""

from splitbrain.configuration.java import ANY_PROPERTY
from splitbrain.configuration.schema import Schema, SettingSpec, ignored

#: The file `myid`, as an image or the `conf` output gives it.
MYID = "myid"
#: The prefix of a Java property. A line in the file overrides the property.
PROPERTY = "-Dzookeeper."

SCHEMA = Schema(
    [
        SettingSpec("server.*", partial=True),
        SettingSpec("group.*"),
        SettingSpec("weight.*"),
        SettingSpec("forceSync"),
        SettingSpec(PROPERTY + "forceSync", partial=True),
        SettingSpec(ANY_PROPERTY, partial=True),
        SettingSpec("standaloneEnabled", partial=True),
        SettingSpec("dynamicConfigFile"),
        SettingSpec("oraclePath"),
        SettingSpec(MYID, partial=True),
        SettingSpec("dataDir", partial=True),
        SettingSpec("dataLogDir", partial=True),
        *ignored(
            "timeouts are assumed to expire only after a failure",
            """tickTime initLimit syncLimit connectToLearnerMasterLimit cnxTimeout fastleader.*
            leader.maxTimeToWaitForEpoch quorumCnxnTimeoutMs ipReachableTimeout""",
        ),
        *ignored(
            "client sessions are not modelled",
            "minSessionTimeout maxSessionTimeout localSessionsEnabled localSessionsUpgradingEnabled",
        ),
        *ignored(
            "disk usage is not modelled",
            """snapCount preAllocSize snapSizeLimitInKb txnLogSizeLimitInKb snapshotSizeFactor
            autopurge.snapRetainCount autopurge.purgeInterval snapshot.*""",
        ),
        *ignored("reads are not modelled", "leaderServes readonlymode.enabled"),
        *ignored("observers are in no quorum", "syncEnabled observerMasterPort observer.*"),
        *ignored("followers reach the same history either way", "commitLogCount forceSnapshotSync"),
        *ignored("reconfiguration at run time is not modelled", "reconfigEnabled"),
        *ignored("only algorithm 3 is modelled", "electionAlg"),
        *ignored("matters only after a lost disk", f"db.autocreate {PROPERTY}db.autocreate"),
        *ignored("a batch is fsynced before it is acknowledged", "flushDelay maxBatchSize"),
        *ignored("the server list decides who votes", "peerType"),
        *ignored(
            "servers are assumed to authenticate each other successfully",
            "ssl.* sslQuorum* quorum.auth.* kerberos.* portUnification",
        ),
        *ignored(
            "no effect on elections or the log",
            f"""clientPort clientPortAddress secureClientPort secureClientPortAddress client.*
            clientPortListenBacklog maxClientCnxns maxCnxns quorumListenOnAllIPs admin.* audit.*
            4lw.commands.whitelist metricsProvider.* quorum.cnxn.* authProvider* jute.maxbuffer
            globalOutstandingLimit skipACL requireClientAuthScheme serverCnxnFactory jaasLoginRenew
            tcpKeepAlive electionPortBindRetry multiAddress.* extendedTypesEnabled enforce.auth.*
            DigestAuthenticationProvider* sessionRequireClientSASLAuth preserveIncrementalVersion
            version fsync.warningthresholdms digest.enabled jvm.pause.* traceFile superUser
            {PROPERTY}multiAddress.enabled""",
        ),
    ]
)
