"""The failure table: Cluster -> CheckSpec -> searches -> cells, findings and verified fixes."""
