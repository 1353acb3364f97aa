"""Lets petanotify predict what a failure would do to a real Ceph, and then causes that failure."""
