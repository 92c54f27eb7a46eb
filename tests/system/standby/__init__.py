"""Standby sites."""
