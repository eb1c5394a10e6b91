"""Takes one fault through its life cycle, from the preflight checks to its history.

Read `block.py` first. `measured_block.py` opens Evenkeel's own clients around a block.
"""
