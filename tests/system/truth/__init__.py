"""Breaks a real Ceph, measures it with a real client, and compares each claim of petanotify with that."""
