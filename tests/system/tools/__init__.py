"""The command line, generated code and the development cluster."""
