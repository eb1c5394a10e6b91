"""The block, in which every fault is injected, and the experiments that measure one with Evenkeel's own probes."""
