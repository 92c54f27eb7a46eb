"""Alarms, logs, flows and traces."""
