"""The faults that Evenkeel can inject, each a subclass of `Fault` in its own module, and the code that they share."""
