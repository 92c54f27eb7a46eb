"""Records over HTTP, webhooks and attachments."""
