"""The `evenkeel` command line, built with Typer.

A command's module, such as `audit.py` or `prove.py`, declares its options and passes them to the engine. Commands that
run suites do so by starting pytest through `suite_runner.py`. Longer commands keep their steps in a module named
`*_runner.py`, and the formatting of their output in one named `*_text.py`. `options.py` has the shared options, and
`output.py` turns errors into one-line messages and exit codes.

Read `main.py` first, which registers all commands, and then `audit.py`.
"""
