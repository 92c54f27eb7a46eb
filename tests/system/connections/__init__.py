"""TLS, proxies and addresses."""
