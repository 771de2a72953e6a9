"""Programs that use a volume while its driver restarts. Usage: restart.py CASE DIRECTORY

A case prints what is to happen to the driver, and goes on when it reads a line.
"""
import ctypes
import errno
import fcntl
import os
import sys
import threading
import time


def request(event):
    print(event, flush=True)
    assert sys.stdin.readline(), "the test has ended"


def unlinked_file(content):
    descriptor = os.open("unlinked", os.O_RDWR | os.O_CREAT)
    os.unlink("unlinked")
    os.write(descriptor, content)
    return descriptor


def is_locked(name):
    with open(name) as other:
        try:
            fcntl.flock(other, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return False
        except BlockingIOError:
            return True


class Writer(threading.Thread):
    """Appends numbered lines, syncing only some, and renames a file after each."""

    def __init__(self):
        super().__init__(daemon=True)
        self.count, self.error, self.stopping = 0, None, False

    def run(self):
        try:
            log = os.open("log", os.O_WRONLY | os.O_CREAT)
            while not self.stopping:
                os.write(log, b"%d\n" % self.count)
                with open("next", "w") as file:
                    file.write(str(self.count))
                os.rename("next", "latest")
                if self.count % 10 == 0:
                    os.fsync(log)
                self.count += 1
                time.sleep(0.01)
            os.close(log)
        except OSError as error:
            self.error = error


def planned():
    unlinked = unlinked_file(b"never synced")
    temporary = os.open(".", os.O_TMPFILE | os.O_RDWR)
    os.write(temporary, b"published later")
    closed_later = os.open("closed-later", os.O_RDWR | os.O_CREAT)
    os.write(closed_later, b"still open")

    # The names are long, so that the listing needs several requests.
    names = ["%03d" % number + "x" * 240 for number in range(160)]
    os.mkdir("directory")
    for name in names:
        os.symlink("-", "directory/" + name)
    listing = os.scandir("directory")
    listed = [next(listing).name for _ in range(5)]
    for name in listed:
        os.unlink("directory/" + name)

    holder = open("lock", "w")
    fcntl.flock(holder, fcntl.LOCK_EX)
    granted = []
    waiting = open("lock")
    waiter = threading.Thread(target=lambda: granted.append(fcntl.flock(waiting, fcntl.LOCK_EX)), daemon=True)
    waiter.start()
    writer = Writer()
    writer.start()

    request("replace")
    request("replace")

    before = writer.count
    while writer.count < before + 3 and writer.is_alive():
        time.sleep(0.05)
    writer.stopping = True
    writer.join()
    assert writer.error is None, writer.error
    os.unlink("closed-later")
    for descriptor, content in (unlinked, b"never synced"), (closed_later, b"still open"):
        os.fsync(descriptor)
        os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
        assert os.pread(descriptor, 100, 0) == content
    at_fdcwd, at_symlink_follow = -100, 0x400
    assert ctypes.CDLL(None).linkat(at_fdcwd, b"/proc/self/fd/%d" % temporary, at_fdcwd, b"linked", at_symlink_follow) == 0
    assert open("linked").read() == "published later"
    assert sorted(listed + [entry.name for entry in listing]) == names
    assert is_locked("lock") and waiter.is_alive()
    holder.close()
    waiter.join()
    assert granted and is_locked("lock")
    with open("log") as log:
        os.posix_fadvise(log.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        assert log.read().split() == [str(number) for number in range(writer.count)]


def planned_in_new_directory():
    """On a delegated volume, the mount owns the directory and all that is made in it."""
    os.mkdir("new")
    os.chdir("new")
    planned()


def crashes():
    unlinked = unlinked_file(b"kept")
    log = os.open("log", os.O_RDWR | os.O_CREAT)
    os.write(log, b"first ")
    os.fsync(unlinked)
    os.fsync(log)

    request("crash")
    os.posix_fadvise(unlinked, 0, 0, os.POSIX_FADV_DONTNEED)
    assert os.pread(unlinked, 100, 0) == b"kept"
    os.write(log, b"second")
    os.fsync(log)

    # Data of an unlinked file is not written back by itself, so this is certain to be lost.
    os.write(unlinked, b"lost")
    request("crash")
    for _ in range(2):
        try:
            os.fsync(unlinked)
            raise AssertionError("fsync succeeded after a write was lost")
        except OSError as error:
            assert error.errno in (errno.ENOTCONN, errno.ECONNABORTED), error


def crashed_owner():
    def write_synced(descriptor, byte, count):
        for _ in range(count):
            os.write(descriptor, byte)
            os.fsync(descriptor)

    first = os.open("first", os.O_RDWR | os.O_CREAT)
    write_synced(first, b"1", 10)
    request("crash")
    write_synced(first, b"1", 1)

    # A mount that holds a lock is never resumed after a crash.
    second = os.open("second", os.O_RDWR | os.O_CREAT)
    fcntl.flock(second, fcntl.LOCK_EX)
    write_synced(second, b"2", 10)
    request("crash")


def bypassed():
    """Another mount overwrites one open file and removes the other while the driver is away."""
    changed = os.open("changed", os.O_RDWR)
    removed = os.open("removed", os.O_RDONLY)
    assert os.pread(changed, 9, 0) == b"\1"
    os.fsync(changed)

    request("crash")
    assert not os.path.exists("removed")
    assert os.pread(removed, 9, 0) == b"\2"
    with open("changed", "rb") as again:
        assert again.read() == b"\3"
    os.pwrite(changed, b"\4", 1)
    os.close(changed)


os.chdir(sys.argv[2])
{"planned": planned, "planned_in_new_directory": planned_in_new_directory, "crashes": crashes, "crashed_owner": crashed_owner, "bypassed": bypassed}[sys.argv[1]]()
