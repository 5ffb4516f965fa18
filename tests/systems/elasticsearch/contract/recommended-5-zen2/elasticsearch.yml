node.name: es1
discovery.seed_hosts: [es1, es2, es3, es4, es5]
cluster.initial_master_nodes: [es1, es2, es3, es4, es5]
network.host: 0.0.0.0
