"""The user's own traffic and objectives, during a fault or a load scenario."""
