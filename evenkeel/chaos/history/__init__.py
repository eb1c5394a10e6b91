"""What happened: the times of a fault, the changes in the cluster, and the calls of the clients."""
