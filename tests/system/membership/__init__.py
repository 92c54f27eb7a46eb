"""Forming a cluster, placing its replicas, and nodes that fail."""
