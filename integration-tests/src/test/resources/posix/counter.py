"""Counts under a lock, and appends each value to a common log, until its input ends.

Usage: counter.py DIRECTORY [sync]. Prints each value after its unlock. Without "sync", the unlock
alone must pass the writes on: both files stay open.
"""

import fcntl
import os
import select
import sys

directory = sys.argv[1]
syncs = sys.argv[2:] == ["sync"]
counter = os.open(directory + "/counter", os.O_RDWR | os.O_CREAT)
log = os.open(directory + "/log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
while not select.select([sys.stdin], [], [], 0.02)[0]:
    fcntl.flock(counter, fcntl.LOCK_EX)
    value = int(os.pread(counter, 12, 0) or b"0") + 1
    os.pwrite(counter, b"%12d" % value, 0)
    if syncs:
        os.fsync(counter)
    os.write(log, b"%d\n" % value)
    if syncs:
        os.fsync(log)
    fcntl.flock(counter, fcntl.LOCK_UN)
    print(value, flush=True)
os.close(log)
os.close(counter)
