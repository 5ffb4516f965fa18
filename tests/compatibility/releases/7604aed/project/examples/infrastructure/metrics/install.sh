#!/bin/sh
# Run on each node.
set -e
apt-get install -y elasticsearch=6.8.23

cat > /etc/elasticsearch/elasticsearch.yml <<EOF
cluster.name: metrics
node.name: $(hostname)
network.host: _site_
xpack.security.enabled: true
discovery.zen.ping.unicast.hosts: metrics.internal
discovery.zen.minimum_master_nodes: 2
EOF

systemctl restart elasticsearch
