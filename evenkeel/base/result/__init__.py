"""The data model of run.json, which experiments and load tests fill in and all reports are rendered from."""
