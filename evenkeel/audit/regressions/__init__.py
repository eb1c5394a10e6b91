"""Compares a repository with an earlier commit, and finds the changed line that causes each difference."""
