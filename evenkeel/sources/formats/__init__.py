"""Recognizes the sources that must be rendered, such as Helm charts, with one module for each format.

`sources/discovery.py` automatically finds each module that defines `find_sources`, and calls that function for the
directories that it searches. The function yields a `Source` for each way to render the directory. Nothing is rendered
until the caller calls `Source.render`.

Read `source.py` first for the interface, and then `kustomization.py` for a short example.
"""
