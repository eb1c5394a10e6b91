"""Describes this installation of Evenkeel: its version, and where its content folders are."""
