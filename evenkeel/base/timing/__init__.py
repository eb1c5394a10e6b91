"""The clock, waiting and durations."""
