"""The `evenkeel lab` commands, registered in the entry point group `evenkeel.commands`."""
