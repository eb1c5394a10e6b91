"""Faults that Chaos Toolkit's runner injects, with actions of chaostoolkit-kubernetes."""
