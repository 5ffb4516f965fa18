"""Apache ZooKeeper: its configuration and its failure table."""
