"""Faults for the changes that a test describes or makes itself. These faults are not in the catalogue."""
