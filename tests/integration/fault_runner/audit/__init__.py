"""Checks of single events on deployments with flaws. run_audit.py runs them."""
