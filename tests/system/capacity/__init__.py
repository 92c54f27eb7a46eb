"""Limits, quotas and large clusters."""
