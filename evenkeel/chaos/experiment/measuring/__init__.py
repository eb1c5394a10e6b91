"""The steps that a measured block adds: Evenkeel's own probes, and the traffic and writes that the options ask for."""
