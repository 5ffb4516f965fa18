services:
  es-alpha:
    image: elasticsearch:6.8.23
    environment:
      - discovery.zen.ping.unicast.hosts=es-alpha,es-beta,es-gamma
  es-beta:
    image: elasticsearch:6.8.23
    environment:
      - discovery.zen.ping.unicast.hosts=es-alpha,es-beta,es-gamma
  es-gamma:
    image: elasticsearch:6.8.23
    environment:
      - discovery.zen.ping.unicast.hosts=es-alpha,es-beta,es-gamma
