"""Logins, tokens, permissions, teams and approvals."""
