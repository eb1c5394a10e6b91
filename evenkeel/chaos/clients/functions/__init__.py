"""Clients that are functions of a test's author."""
