"""Schemas, their registry and AsyncAPI."""
