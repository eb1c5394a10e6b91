"""The steps of a block. They know nothing of its clients."""
