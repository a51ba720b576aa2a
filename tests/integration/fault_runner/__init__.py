"""The fault runner. run.py is its command, and docs/internals/fault-runner.md describes it."""
