"""The scenarios of the failure matrix. Each module defines `SCENARIOS`, by the column that it fills."""
