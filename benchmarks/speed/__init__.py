"""Times the jobs that have an aim for their duration. `__main__.py` has the commands."""
