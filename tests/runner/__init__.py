"""The program behind scripts/run-tests."""
