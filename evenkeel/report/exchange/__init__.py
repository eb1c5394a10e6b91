"""Machine-readable formats: code scanning results, policy reports, metrics and spreadsheets."""
