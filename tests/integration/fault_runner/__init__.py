"""The fault runner. run.py is its command, and README.md describes it."""
