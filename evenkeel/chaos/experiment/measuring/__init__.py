"""The clients that Evenkeel itself opens around a block, and the readings that it takes beside them."""
