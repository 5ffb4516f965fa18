# The documentation site: `nox -s docs`, or `mkdocs serve` for a live preview.
site_name: splitbrain
site_description: A model checker for leader election and consensus
docs_dir: docs
site_dir: build/site
exclude_docs: "*.py"
strict: true
theme:
  name: material
  # Nothing is loaded from elsewhere, so the site works without a network.
  font: false
  features: [navigation.sections, navigation.top, content.code.copy]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: indigo
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: indigo
nav:
  - Start: index.md
  - Algorithms:
      - Bully: bully.md
      - Paxos: paxos.md
      - Raft: raft.md
      - ZAB: zab.md
      - Atomic commit: atomic-commit.md
      - Comparison: comparison.md
  - For operators:
      - Audit a repository: audit.md
      - The failure table: failure-table.md
      - Guesses and "no verdict": guesses.md
      - Findings without a search: pitfalls.md
      - Rule ids: rules.md
      - Compose and Kubernetes: deployment-formats.md
      - Scripts and units: scripts.md
      - Ansible: ansible.md
      - Vagrant and Terraform: vagrant-terraform.md
      - Reproducing on real servers: reproduce.md
  - Systems:
      - Consul: consul.md
      - Elasticsearch before 7: elasticsearch.md
      - Elasticsearch 7+, OpenSearch: elasticsearch-zen2.md
      - etcd: etcd.md
      - Eureka: eureka.md
      - Kafka: kafka.md
      - KRaft: kraft.md
      - MongoDB: mongodb.md
      - Redis Cluster: redis-cluster.md
      - Redis Sentinel: redis-sentinel.md
      - RocketMQ: rocketmq.md
      - ZooKeeper: zookeeper.md
  - For model authors:
      - Tutorial: your-own-model.md
      - Change one rule: subclass.md
      - Model reference: model-reference.md
      - Properties: properties.md
      - Liveness: liveness.md
      - Five nodes and more: reductions.md
      - Searching: searching.md
      - Coming from TLA+: tla.md
      - Step through a model: stepping.md
      - Check real code: implementations.md
      - Drivers for other languages: drivers.md
      - Two libraries, checked: libraries.md
      - Validate a log: validate.md
      - From Python: python.md
      - Searches larger than memory: large-searches.md
      - API reference: api-reference.md
  - Reference:
      - Counterexamples: counterexample.md
      - Common claims, checked: claims.md
      - Catalogue: catalogue.md
      - The command line: command-line.md
      - Command reference: cli-reference.md
      - Compatibility: compatibility.md
  - Development:
      - Architecture: how-it-works.md
      - Benchmarks: benchmarks.md
      - Contributing: contributing.md
extra_css: [site.css]
plugins: [search]
markdown_extensions:
  - admonition
  - tables
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.snippets: {base_path: [.], check_paths: true}
validation:
  links: {anchors: warn, unrecognized_links: warn}
