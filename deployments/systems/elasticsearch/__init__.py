"""Elasticsearch and OpenSearch: reads their deployments, and chooses Zen or Zen2 by version."""
