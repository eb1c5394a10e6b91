"""The load scenarios, one in each module."""
