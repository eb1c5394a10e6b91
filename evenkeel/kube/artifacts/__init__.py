"""Downloads or builds the pinned programs that rehearsals and the lab run, into a cache. Nothing is installed."""
