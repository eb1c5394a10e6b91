"""The built-in workload controllers. Each module defines `CONTROLLERS`, by the kind that they manage."""
