x-node: &node
  image: docker.elastic.co/elasticsearch/elasticsearch:${VERSION:-6.8.23}
  environment: &environment
    cluster.name: search
    discovery.zen.ping.unicast.hosts: search-1,search-2,search-3
    discovery.zen.minimum_master_nodes: 1

services:
  search-1:
    <<: *node
    environment:
      <<: *environment
      node.name: search-1
  search-2:
    <<: *node
    environment:
      <<: *environment
      node.name: search-2
  search-3:
    <<: *node
    environment:
      <<: *environment
      node.name: search-3
