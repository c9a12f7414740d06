"""Clusters of real corosync and Pacemaker, for the tests of the agents."""
