"""Signatures, proofs and the audit log."""
