"""Turns what a block or an observation has recorded into a history, and into entries of run.json."""
