"""Predicts one disruption of chosen nodes in detail. The entry point is `predict.predict`."""
