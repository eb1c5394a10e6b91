"""What happened during a test: the recorders, the one `History` that they fill, and its file.

Read `history` first. `history_file` saves and loads it, and `migrations` reads the files of earlier releases. Three
recorders read the cluster from background threads. `observer` polls it several times a second, to time the steps of a
recovery. `follower` watches nodes and pods for long periods. `outside_changes` notices changes that others make.

Times are seconds on the monotonic clock, and `NEVER` for what did not happen.
"""
