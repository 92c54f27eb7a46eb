"""The replies that a service declares, and the list of overdue records."""
