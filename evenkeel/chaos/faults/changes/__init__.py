"""The changes that the author of a test makes or describes. They are not in the catalogue."""
