"""A Chaos Toolkit file as a fault."""
