"""Misconfigurations that are created in the lab, each with the exact findings that an audit must report."""
