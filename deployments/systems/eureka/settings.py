"""Eureka's settings in Spring Cloud Netflix (EurekaServerConfigBean, EurekaClientConfigBean)."""

from splitbrain.configuration.formats.spring import canonical
from splitbrain.configuration.schema import Schema, SettingSpec, ignored
from splitbrain.configuration.settings import boolean, integer

PRESERVATION = "eureka.server.enable-self-preservation"
THREADS = "eureka.server.max-threads-for-peer-replication"
COMPARES = "eureka.server.sync-when-timestamp-differs"
RETRIES = "eureka.server.registry-sync-retries"
MY_URL = "eureka.server.my-url"
URLS = "eureka.client.service-url."
ZONES = "eureka.client.availability-zones."
REGION = "eureka.client.region"
DNS = "eureka.client.use-dns-for-fetching-service-urls"
REGISTER = "eureka.client.register-with-eureka"
FETCH = "eureka.client.fetch-registry"
ENABLED = "eureka.client.enabled"
HOST = "eureka.instance.hostname"
PORT = "server.port"
PREFER_IP = "eureka.instance.prefer-ip-address"
IP = "eureka.instance.ip-address"
APPLICATION = "spring.application.name"
APP_NAME = "eureka.instance.appname"
CONTEXT_PATHS = ("server.servlet.context-path", "server.context-path")
PASSWORDS = ("spring.security.user.password", "security.user.password")
BASIC = "security.basic.enabled"
TLS = "server.ssl.enabled"
KEY_STORE = "server.ssl.key-store"

SCHEMA = Schema(
    [
        SettingSpec(PRESERVATION, boolean, True, parameter="enable_self_preservation"),
        SettingSpec(THREADS, integer, 20, parameter="max_threads_for_peer_replication"),
        SettingSpec(COMPARES, boolean, True, parameter="sync_when_timestamp_differs"),
        SettingSpec(RETRIES, integer, partial=True),
        SettingSpec(REGISTER, boolean, True, partial=True),
        SettingSpec(FETCH, boolean, True, partial=True),
        SettingSpec(DNS, boolean, False),
        SettingSpec(ZONES + "*"),
        *(
            SettingSpec(name, partial=True)
            for name in (URLS + "*", REGION, MY_URL, HOST, PORT, PREFER_IP, IP)
        ),
        *ignored(
            "one unreachable instance is always below the threshold", "eureka.server.renewal*"
        ),
        *ignored(
            "leases and tasks are assumed to expire only after a failure",
            "eureka.server.eviction* eureka.server.peer* eureka.instance.lease*",
        ),
        *ignored("the copy at startup may happen at any time", "eureka.server.registry-sync*"),
        *ignored("Spring Cloud does not wait after an empty copy", "eureka.server.wait-time*"),
        *ignored(
            "caches only delay reads", "eureka.server.response-cache* eureka.server.use-read-only*"
        ),
        *ignored("configures the server's own client", "eureka.client.* eureka.instance.*"),
        *ignored(
            "only compared with the peers' URLs",
            " ".join((*CONTEXT_PATHS, *PASSWORDS, BASIC, TLS, KEY_STORE)),
        ),
        *ignored("indented too far", "spring.eureka.* server.eureka.*"),
        *ignored("not modelled", f"eureka.* {APPLICATION}"),
    ],
    canonical,
)
