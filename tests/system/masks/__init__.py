"""Masks of personal data."""
