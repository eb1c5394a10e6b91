"""Faults that hit the control plane: API servers, elected leaders, nodes, certificates and admission webhooks."""
