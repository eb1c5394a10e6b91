"""Plans and runs `evenkeel prove`: the fewest faults that test the most cells of the failure matrix."""
