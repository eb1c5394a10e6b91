"""Builds the causes that explain an outage, each with its remedy and the ids of the controls that check for it.

Callers such as `impact.diagnosis` decide which cause applies. The functions here word it as a `Cause`, and attach a
patch where there is one. Read `common` first. The other modules group the causes by topic.
"""
