"""Faults that hit a stateful system with a leader, such as a database or a message broker."""
