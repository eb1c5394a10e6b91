"""Keeps secrets out of messages, and files readable by their owner only."""
