"""Upgrades from earlier releases, and comparisons with them."""
