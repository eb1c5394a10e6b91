"""What experiences a fault: probes, Locust, writes to a database, and a test's own functions."""
