"""Describes this installation of Evenkeel: its version, and the location of its content folders.

The content folders, such as `suites` and `fixtures`, are beside the package in a checkout and inside it in a wheel.
`content.folder` returns the right path in both cases. Read `content.py` first.
"""
