services:
  a:
    image: quay.io/coreos/etcd:v3.5.17
    command: etcd --name a --data-dir /data --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://a:2380 --initial-cluster a=http://a:2380,b=http://b:2380,c=http://c:2380
    volumes: ["data:/data"]
  b:
    image: quay.io/coreos/etcd:v3.5.17
    command: etcd --name b --data-dir /data --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://b:2380 --initial-cluster a=http://a:2380,b=http://b:2380,c=http://c:2380
    volumes: ["data:/data"]
  c:
    image: quay.io/coreos/etcd:v3.5.17
    command: etcd --name c --data-dir /data --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://c:2380 --initial-cluster a=http://a:2380,b=http://b:2380,c=http://c:2380
    volumes: ["data:/data"]
volumes:
  data:
