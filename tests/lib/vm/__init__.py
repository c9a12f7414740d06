"""The harnesses of the tests in virtual machines."""
