# Each node lists only itself in cluster.initial_master_nodes, so three clusters form.
x-cluster: &cluster
  cluster.name: catalogue
  discovery.seed_hosts: es1,es2,es3

services:
  es1:
    image: elasticsearch:8.15.0
    environment: {<<: *cluster, node.name: es1, cluster.initial_master_nodes: es1}
  es2:
    image: elasticsearch:8.15.0
    environment: {<<: *cluster, node.name: es2, cluster.initial_master_nodes: es2}
  es3:
    image: elasticsearch:8.15.0
    environment: {<<: *cluster, node.name: es3, cluster.initial_master_nodes: es3}
