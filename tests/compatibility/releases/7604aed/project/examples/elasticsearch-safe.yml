# The cluster of elasticsearch-unsafe.yml, nested as some tools write it, with the majority of its
# three master-eligible nodes required for a master.
cluster:
  name: shop

node:
  name: es-1
  attr.rack: r1
  master: true
  data: true

path:
  data: /var/lib/elasticsearch
  logs: /var/log/elasticsearch

network.host: ${ES_HOST:0.0.0.0}
http.port: 9200

discovery:
  zen:
    minimum_master_nodes: 2   # 3 / 2 + 1
    ping_timeout: 10s
    ping.unicast.hosts: es-1.shop.internal, es-2.shop.internal:9300, es-3.shop.internal
