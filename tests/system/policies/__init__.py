"""Contracts, Policies and their plans."""
