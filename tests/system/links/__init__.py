"""Links, which copy from another cluster."""
