"""Adapters for operators that manage pods. Each public module defines at least one `adapters.Operator`."""
