"""The comparison of two releases. compare_upgrade.py runs it, and docs/internals/releases.md describes it."""
