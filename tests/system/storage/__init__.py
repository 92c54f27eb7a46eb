"""Logs on disk, their damage and their recovery."""
