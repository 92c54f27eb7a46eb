"""Partitioning, deduplication and transactions."""
