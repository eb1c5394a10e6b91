"""The power switches that turn nodes off and on, one in each module."""
