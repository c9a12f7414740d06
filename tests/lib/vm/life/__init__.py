"""The life of a pair under its administrator: see tests/vm/test_life.py."""
