"""Checks of a shared volume. Run as root: shared.py NAME MOUNT..., on empty mounts of one volume."""
import errno
import fcntl
import mmap
import os
import signal
import struct
import sys
import time
import traceback

MOUNTS = sys.argv[2:]
A, B = MOUNTS[:2]


def same(found, expected):
    assert found == expected, f"found {found!r:.300}, expected {expected!r:.300}"


def fails(number, call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        same(errno.errorcode[error.errno], errno.errorcode[number])
    else:
        raise AssertionError(f"no {errno.errorcode[number]}")


def eventually(condition):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.01)


def put(path, data, mode="wb"):
    with open(path, mode) as file:
        file.write(data)


def get(path):
    with open(path, "rb") as file:
        return file.read()


def spawn(task, *arguments):
    pid = os.fork()
    if pid == 0:
        try:
            task(*arguments)
            os._exit(0)
        except BaseException:
            traceback.print_exc()
            os._exit(1)
    return pid


def join(pids):
    same([os.waitpid(pid, 0)[1] for pid in pids], [0] * len(pids))


def on_all(task, copies=1):
    join([spawn(task, mount) for mount in MOUNTS * copies])


def close_to_open():
    for i in range(30):
        writer = MOUNTS[i % 3]
        # Every other round keeps the size and the time, which leaves the kernel no hint.
        data = bytes([i]) * (5000 + i // 2 * 40_000)
        put(f"{writer}/file", data, "r+b" if i % 2 else "wb")
        os.utime(f"{writer}/file", (1, 1))
        put(f"{writer}/draft", data[:100])
        os.rename(f"{writer}/draft", f"{writer}/published")
        for reader in MOUNTS:
            same(get(f"{reader}/file"), data)
            same(os.stat(f"{reader}/file").st_size, len(data))
            same(get(f"{reader}/published"), data[:100])


def names():
    # The kernel caches the name of a directory even when it is new.
    for version in b"1", b"2":
        os.mkdir(f"{A}/next")
        put(f"{A}/next/file", version)
        if version == b"2":
            os.rename(f"{A}/site", f"{A}/old")
        os.rename(f"{A}/next", f"{A}/site")
        same(get(f"{B}/site/file"), version)
    fails(errno.ENOENT, get, f"{B}/late")
    os.symlink("site/file", f"{A}/late")
    same(get(f"{B}/late"), b"2")

    def race(mount):
        for i in range(20):
            os.makedirs(f"{mount}/race/{i}", exist_ok=True)
            put(f"{mount}/race/{i}/all", b"x", "ab")
            try:
                os.close(os.open(f"{mount}/race/{i}/one", os.O_CREAT | os.O_EXCL | os.O_WRONLY))
                put(f"{mount}/race/{i}/winners", b"x", "ab")
            except FileExistsError:
                pass
            put(f"{mount}/draft-{os.getpid()}", b"complete")
            os.rename(f"{mount}/draft-{os.getpid()}", f"{mount}/hot")
            same(get(f"{mount}/hot"), b"complete")

    on_all(race)
    for i in range(20):
        same((get(f"{B}/race/{i}/all"), get(f"{B}/race/{i}/winners")), (b"xxx", b"x"))


def appends():
    def line(mount, i):
        return f"{MOUNTS.index(mount)} {i} ".encode() * 300 + b"\n"

    def append(mount):
        descriptor = os.open(f"{mount}/log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        for i in range(50):
            os.write(descriptor, line(mount, i))
            get(f"{mount}/log")
        os.close(descriptor)

    on_all(append)
    for reader in MOUNTS:
        same(sorted(get(f"{reader}/log").splitlines(True)), sorted(line(mount, i) for mount in MOUNTS for i in range(50)))


def counters():
    for name, lock in ("flock", fcntl.flock), ("fcntl", fcntl.lockf):
        put(f"{A}/{name}", b"%8d" % 0)

        def count(mount):
            descriptor = os.open(f"{mount}/{name}", os.O_RDWR)
            for _ in range(15):
                lock(descriptor, fcntl.LOCK_EX)
                os.pwrite(descriptor, b"%8d" % (int(os.pread(descriptor, 8, 0)) + 1), 0)
                lock(descriptor, fcntl.LOCK_UN)
            os.close(descriptor)

        on_all(count, copies=2)
        same(int(get(f"{B}/{name}")), 90)


def is_free(lock, descriptor, *arguments):
    try:
        lock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB, *arguments)
    except BlockingIOError:
        return False
    lock(descriptor, fcntl.LOCK_UN, *arguments)
    return True


def locks():
    here = os.open(f"{A}/lock", os.O_RDWR | os.O_CREAT)
    there = os.open(f"{B}/lock", os.O_RDWR | os.O_CREAT)
    fcntl.lockf(here, fcntl.LOCK_EX, 10, 5)
    same((is_free(fcntl.lockf, there, 5, 0), is_free(fcntl.lockf, there, 1, 14)), (True, False))
    query = struct.pack("hhqqi4x", fcntl.F_RDLCK, 0, 0, 0, 0)
    same(struct.unpack("hhqqi4x", fcntl.fcntl(there, fcntl.F_GETLK, query))[:4], (fcntl.F_WRLCK, 0, 5, 10))
    os.close(os.open(f"{A}/lock", os.O_RDONLY))
    assert is_free(fcntl.lockf, there), "closing any descriptor ends the fcntl locks"

    def wait(mount):
        os.close(here)
        fcntl.flock(os.open(f"{mount}/lock", os.O_RDONLY), fcntl.LOCK_SH)

    def is_waiting(pid):
        return get(f"/proc/{pid}/syscall").split()[0] in (b"73", b"32")  # flock on x86-64 and arm64

    # More waiters than the mount has threads; one of them is killed.
    fcntl.flock(here, fcntl.LOCK_EX)
    waiters = [spawn(wait, B) for _ in range(30)]
    eventually(lambda: all(map(is_waiting, waiters)))
    put(f"{B}/still-served", b"")
    os.kill(waiters[0], signal.SIGTERM)
    same(os.waitpid(waiters[0], 0)[1], signal.SIGTERM)
    os.close(here)
    join(waiters[1:])
    eventually(lambda: is_free(fcntl.flock, there))


def open_files():
    put(f"{A}/file", b"old")
    reader = os.open(f"{B}/file", os.O_RDONLY)
    writer = os.open(f"{A}/file", os.O_WRONLY)
    same(os.pread(reader, 9, 0), b"old")
    os.pwrite(writer, b"new", 0)
    eventually(lambda: os.pread(reader, 9, 0) == b"new")

    os.pwrite(writer, b"x" * 300_000, 3)
    os.close(writer)
    put(f"{A}/other", b"y")
    files = os.statvfs(A).f_files
    os.unlink(f"{A}/file")
    os.unlink(f"{A}/other")
    eventually(lambda: os.statvfs(A).f_files == files - 1)
    same(os.pread(reader, 400_000, 0), b"new" + b"x" * 300_000)
    same(os.fstat(reader).st_nlink, 0)
    os.close(reader)
    eventually(lambda: os.statvfs(A).f_files == files - 2)


def handover():
    def ask(request):
        print(request, flush=True)
        sys.stdin.readline()

    held = os.open(f"{A}/held", os.O_RDWR | os.O_CREAT)
    log = os.open(f"{A}/log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    gone = os.open(f"{A}/gone", os.O_RDWR | os.O_CREAT)
    os.unlink(f"{A}/gone")
    fcntl.flock(held, fcntl.LOCK_EX)
    for i in range(2):
        os.pwrite(held, b"%d" % i, 0)
        os.write(gone, b"g")
        os.write(log, b"a")
        fails(errno.ENOENT, get, f"{A}/new-{i}")
        ask("mount")
        put(f"{B}/new-{i}", b"new")
        same(get(f"{A}/new-{i}"), b"new")
        same(get(f"{B}/held"), b"%d" % i)
        with open(f"{B}/held") as file:
            assert not is_free(fcntl.flock, file), "the lock was lost"
        put(f"{B}/log", b"b", "ab")
        ask("unmount")
    same((get(f"{A}/log"), os.pread(gone, 9, 0)), (b"abab", b"gg"))


def killed():
    theirs = os.open(f"{B}/lock", os.O_RDWR | os.O_CREAT)
    fcntl.flock(theirs, fcntl.LOCK_EX)
    page = mmap.mmap(-1, 4096)
    page.write(b"p" * 4096)
    os.write(os.open(f"{B}/direct", os.O_WRONLY | os.O_CREAT | os.O_DIRECT), page)
    os.write(theirs, b"synced")
    os.fsync(theirs)
    os.kill(int(sys.argv[4]), signal.SIGKILL)

    os.mkdir(f"{A}/after")
    ours = os.open(f"{A}/lock", os.O_RDWR)
    fcntl.flock(ours, fcntl.LOCK_EX)
    same(os.read(ours, 9), b"synced")
    same(get(f"{A}/direct"), b"p" * 4096)


globals()[sys.argv[1]]()
