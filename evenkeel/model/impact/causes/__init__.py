"""The causes of outages, each with the change that fixes it and the ids of the controls that check for it."""
