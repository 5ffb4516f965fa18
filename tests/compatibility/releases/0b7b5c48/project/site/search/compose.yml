services:
  a:
    image: corp/index:${TAG}
    environment:
      discovery.zen.ping.unicast.hosts: a,b,c
      discovery.zen.minimum_master_nodes: ${QUORUM}
  b:
    image: corp/index:${TAG}
    environment:
      discovery.zen.ping.unicast.hosts: a,b,c
      discovery.zen.minimum_master_nodes: ${QUORUM}
  c:
    image: corp/index:${TAG}
    environment:
      discovery.zen.ping.unicast.hosts: a,b,c
      discovery.zen.minimum_master_nodes: ${QUORUM}
