"""Groups, queues and retry topics."""
