"""What would happen: how a cluster reacts to a disruption, and what the clients of each service see. It is pure."""
