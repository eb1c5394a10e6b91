"""Renders run.json in each report format. This package does not depend on audits or faults."""
