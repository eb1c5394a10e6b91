"""What an experiment acts on: the run's settings, the cluster, and the applications under test."""
