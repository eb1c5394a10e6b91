"""The `evenkeel lab` commands, registered in the entry point group `evenkeel.commands`.

The commands parse their options, call the other modules of `evenkeel.lab` and print the result. `lab` starts, stops and
inspects the lab, and `systems` adds and removes optional software. Read `lab.py` first.
"""
