"""Reads untrusted input, such as the repository that an audit is given, without running its code.

`work_tree` opens a path without following a symbolic link out of the repository. `bounded_file` reads the file up to a
size limit, and `bounded_yaml` parses it within limits on depth and alias expansion. `programs` runs tools such as Git
and Helm without the user's configuration, and `git_history` reads earlier commits.

Read `limits.py` first, which defines the limits and the error for exceeding them.
"""
