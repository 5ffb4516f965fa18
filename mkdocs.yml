# The documentation site: `nox -s docs`, or `python docs/make_site.py && zensical serve` for a preview.
site_name: splitbrain
site_description: A model checker for leader election and consensus
docs_dir: docs
site_dir: build/site
exclude_docs: |
  *.py
  *.toml
strict: true
theme:
  name: material
  # Nothing is loaded from elsewhere, so the site works without a network.
  font: false
  features: [navigation.top, content.code.copy]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: indigo
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: indigo
nav:
  - Start: index.md
  - Check my cluster: operators/check-my-cluster.md
  - Check my algorithm: authors/your-own-model.md
  - Test my library: authors/test-my-library.md
  - Check my lock: authors/check-my-lock.md
  - Index: contents.md
  - Glossary: glossary.md
  - Algorithms:
      - Bully: algorithms/bully.md
      - Paxos: algorithms/paxos.md
      - Raft: algorithms/raft.md
      - ZAB: algorithms/zab.md
      - Atomic commit: algorithms/atomic-commit.md
      - Comparison: algorithms/comparison.md
      - Gallery of counterexamples: gallery.md
  - For operators:
      - The failure table: operators/failure-table.md
      - Apply a fix: operators/applying-fixes.md
      - My cluster is broken: operators/broken-cluster.md
      - Reproducing on real servers: operators/reproduce.md
  - Systems:
      - Consul: systems/consul.md
      - Elasticsearch before 7: systems/elasticsearch.md
      - Elasticsearch 7+, OpenSearch: systems/elasticsearch-zen2.md
      - etcd: systems/etcd.md
      - Eureka: systems/eureka.md
      - Kafka: systems/kafka.md
      - KRaft: systems/kraft.md
      - Kubernetes leases: systems/kubernetes-lease.md
      - MongoDB: systems/mongodb.md
      - Patroni: systems/patroni.md
      - Redis Cluster: systems/redis-cluster.md
      - Redis Sentinel: systems/redis-sentinel.md
      - RocketMQ: systems/rocketmq.md
      - ZooKeeper: systems/zookeeper.md
  - For model authors:
      - Model reference: authors/model-reference.md
      - Properties: authors/properties.md
      - Liveness: authors/liveness.md
      - Deep checks: authors/deep-check.md
      - If a search does not end: authors/searching.md
      - Proofs: authors/proofs.md
      - Coming from TLA+: authors/tla.md
      - Coming from a textbook: authors/textbook.md
      - Step through a model: authors/stepping.md
      - Test a model: authors/python.md
      - API reference: authors/api-reference.md
  - For library authors:
      - Adapters: authors/implementations.md
      - Drivers for other languages: authors/drivers.md
      - Checked libraries: authors/libraries.md
  - Reference:
      - The command line: reference/command-line.md
      - Command reference: reference/cli-reference.md
      - Counterexamples: reference/counterexample.md
      - Catalogue: reference/catalogue.md
      - splitbrain.toml: reference/settings-file.md
      - What audit reads: reference/audit-input.md
      - Rule ids: reference/rules.md
      - Platforms: reference/platforms.md
      - Compatibility: reference/compatibility.md
      - Upgrading: upgrading.md
      - For coding agents: skills/splitbrain/SKILL.md
  - Development:
      - Architecture: development/how-it-works.md
      - Benchmarks: development/benchmarks.md
      - Why the reductions are sound: development/reductions.md
      - Tests on real servers: development/server-tests.md
      - Contributing: development/contributing.md
extra_css: [site.css]
plugins:
  - search
  # The addresses of pages that were merged into others.
  - redirects:
      redirect_maps:
        authors/clients.md: authors/implementations.md
        authors/healing.md: authors/model-reference.md
        authors/hunts-in-ci.md: authors/test-my-library.md
        authors/large-searches.md: authors/searching.md
        authors/profiling.md: authors/searching.md
        authors/raft-rs.md: authors/libraries.md
        authors/recovery.md: authors/implementations.md
        authors/recovery-and-clients.md: authors/implementations.md
        authors/reductions.md: authors/searching.md
        authors/refinement.md: authors/properties.md
        authors/starters.md: authors/test-my-library.md
        authors/subclass.md: authors/model-reference.md
        authors/testing.md: authors/python.md
        authors/threads.md: authors/drivers.md
        authors/tokio.md: authors/drivers.md
        authors/validate.md: authors/implementations.md
        development/hunt-benchmark.md: development/benchmarks.md
        development/measurements.md: development/benchmarks.md
        operators/ansible.md: reference/audit-input.md
        operators/audit.md: operators/check-my-cluster.md
        operators/deployment-formats.md: reference/audit-input.md
        operators/guesses.md: operators/failure-table.md
        operators/pitfalls.md: operators/failure-table.md
        operators/running-clusters.md: operators/broken-cluster.md
        operators/scripts.md: reference/audit-input.md
        operators/settings.md: reference/settings-file.md
        operators/vagrant-terraform.md: reference/audit-input.md
        reference/algorithms.md: reference/catalogue.md
        reference/claims.md: gallery.md
        reference/combinations.md: reference/cli-reference.md
        reference/deep-check.md: authors/deep-check.md
        reference/guess-ids.md: operators/failure-table.md
        reference/large-searches.md: authors/searching.md
        reference/locks.md: authors/check-my-lock.md
        reference/proofs.md: authors/proofs.md
        reference/properties.md: authors/properties.md
        reference/simulation.md: authors/stepping.md
markdown_extensions:
  - admonition
  - md_in_html
  - tables
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.snippets: {base_path: [.], check_paths: true}
validation:
  links: {anchors: warn, unrecognized_links: warn}
