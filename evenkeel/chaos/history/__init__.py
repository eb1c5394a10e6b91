"""Records what happens during an experiment: the fault's times, the changes in the cluster, and the clients' calls.

`calls` and `fault_times` define the basic data, so read them first. Three recorders read the cluster from background
threads. `observer` polls it several times a second, to time the steps of a recovery. `follower` watches nodes and pods
for long periods, and fills a `cluster_history` or `pod_lives`. `outside_changes` notices changes that others make.
`metrics` and `writes` hold what was read from Prometheus and from data stores. `evenkeel.chaos.checks` and
`evenkeel.chaos.prove` judge these records.

Times are seconds on the monotonic clock, unless a docstring says otherwise.
"""
