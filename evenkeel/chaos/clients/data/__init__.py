"""The client of `--data`, which shows whether a database or queue keeps the writes that it acknowledges.

`writer` starts a process that writes at a steady rate, and `readback` reads everything back. Both append to one history
file, from which alone `checks.data_writes` computes the verdict. Each supported system is a module in `systems/`.
"""
