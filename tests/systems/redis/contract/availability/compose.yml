services:
  master:
    image: redis:8.0
    command: sh -c "touch redis.conf && redis-server /data/redis.conf"
    volumes: ["master:/data"]
    networks: {default: {ipv4_address: 172.28.0.10}}
  replica1:
    image: redis:8.0
    command: sh -c "[ -f redis.conf ] || echo replicaof 172.28.0.10 6379 > redis.conf; redis-server /data/redis.conf"
    volumes: ["replica1:/data"]
  replica2:
    image: redis:8.0
    command: sh -c "[ -f redis.conf ] || echo replicaof 172.28.0.10 6379 > redis.conf; redis-server /data/redis.conf"
    volumes: ["replica2:/data"]
  sentinel1:
    image: redis:8.0
    command: sh -c "[ -f sentinel.conf ] || cp /etc/sentinel.conf /data/; redis-sentinel /data/sentinel.conf"
    volumes: ["sentinel1:/data", "./sentinel.conf:/etc/sentinel.conf:ro"]
  sentinel2:
    image: redis:8.0
    command: sh -c "[ -f sentinel.conf ] || cp /etc/sentinel.conf /data/; redis-sentinel /data/sentinel.conf"
    volumes: ["sentinel2:/data", "./sentinel.conf:/etc/sentinel.conf:ro"]
  sentinel3:
    image: redis:8.0
    command: sh -c "[ -f sentinel.conf ] || cp /etc/sentinel.conf /data/; redis-sentinel /data/sentinel.conf"
    volumes: ["sentinel3:/data", "./sentinel.conf:/etc/sentinel.conf:ro"]
networks:
  default: {ipam: {config: [{subnet: 172.28.0.0/16, ip_range: 172.28.1.0/24}]}}
volumes: {master: {}, replica1: {}, replica2: {}, sentinel1: {}, sentinel2: {}, sentinel3: {}}
