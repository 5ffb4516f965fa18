cluster.name: shop
node.name: es-1
discovery.type: single-node
