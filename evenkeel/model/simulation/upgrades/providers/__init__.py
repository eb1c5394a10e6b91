"""The programs and clouds that replace nodes. Each module defines `PROVIDER`."""
