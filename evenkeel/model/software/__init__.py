"""What a workload runs, and what follows from that: its product, its state, and whether two pods may run at once."""
