discovery.zen.ping.unicast.hosts: [
