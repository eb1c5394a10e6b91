"""Clusters that kind runs in containers on this machine."""
