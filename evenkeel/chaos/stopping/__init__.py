"""Stop conditions, which roll a fault back before its experiment is over."""
