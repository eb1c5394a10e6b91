"""The supported databases and queues, one in each module."""
