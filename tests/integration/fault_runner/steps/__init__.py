"""The implementations of the steps that faults.py and actions.py list."""
