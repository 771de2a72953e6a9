"""Checks of a shared volume. Run as root: shared.py NAME MOUNT..., on empty mounts of one volume."""
import errno
import fcntl
import functools
import mmap
import os
import random
import resource
import signal
import sqlite3
import struct
import sys
import threading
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


def fsyncs():
    """The writer keeps its files open, and makes enough changes to own them if it may."""
    for name, flags in ("synced", 0), ("synced-log", os.O_APPEND):
        descriptor = os.open(f"{A}/{name}", os.O_WRONLY | os.O_CREAT | flags)
        for turn in range(1, 4):
            for _ in range(8):
                os.write(descriptor, b"data")
                os.fsync(descriptor)
            same(os.stat(f"{B}/{name}").st_size, 32 * turn)
            same(get(f"{B}/{name}"), b"data" * 8 * turn)
        os.close(descriptor)


def fill_new_directory(path):
    """Returns a descriptor that holds a lock."""
    os.mkdir(path)
    put(f"{path}/draft", b"complete")
    os.rename(f"{path}/draft", f"{path}/published")
    locked = os.open(f"{path}/locked", os.O_RDWR | os.O_CREAT)
    fcntl.flock(locked, fcntl.LOCK_EX)
    put(f"{path}/locked", b"closed")
    return locked


def check_new_directory(path, locked):
    fails(errno.EEXIST, os.open, f"{path}/published", os.O_CREAT | os.O_EXCL)
    same((sorted(os.listdir(path)), get(f"{path}/published")), (["locked", "published"], b"complete"))
    rival = os.open(f"{path}/locked", os.O_RDWR)
    assert not is_free(fcntl.flock, rival), "the lock was lost"
    os.pwrite(locked, b"unlock", 0)
    fcntl.flock(locked, fcntl.LOCK_UN)
    fcntl.flock(rival, fcntl.LOCK_EX)
    same(os.pread(rival, 9, 0), b"unlock")


def recalls():
    """Two mounts use each other's new directories at once, from more threads than a mount has."""
    tasks = []
    for i in range(30):
        for name, owner, other in (f"of-a-{i}", A, B), (f"of-b-{i}", B, A):
            tasks.append(functools.partial(check_new_directory, f"{other}/{name}", fill_new_directory(f"{owner}/{name}")))
    in_threads(tasks)


def late_joiner():
    locked = fill_new_directory(f"{A}/early")
    joined = threading.Event()

    def stay_in_use():
        while not joined.wait(0.1):
            os.utime(f"{A}/early")
            os.pwrite(locked, b"active", 0)

    in_threads([stay_in_use, lambda: (ask("mount"), joined.set())])
    check_new_directory(f"{B}/early", locked)


def changing_modes():
    """Every mount appends to a common log throughout."""
    finished = threading.Event()
    written = [[] for _ in MOUNTS]

    def append(number):
        descriptor = os.open(f"{MOUNTS[number]}/modes.log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        while not finished.wait(0.01):
            written[number].append(b"%d %d" % (number, len(written[number])))
            os.write(descriptor, written[number][-1] + b"\n")
        os.close(descriptor)

    def change():
        for i in range(3):
            locked = fill_new_directory(f"{A}/mode-{i}")
            ask("change")
            check_new_directory(f"{B}/mode-{i}", locked)
        finished.set()

    in_threads([change] + [functools.partial(append, number) for number in range(len(MOUNTS))])
    same(sorted(get(f"{B}/modes.log").splitlines(), key=lambda line: line[:1]), sum(written, []))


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


def locked_size():
    put(f"{A}/file", b"0" * 10)
    reader = os.open(f"{B}/file", os.O_RDONLY)
    appender = os.open(f"{B}/file", os.O_WRONLY | os.O_APPEND)
    same(os.pread(reader, 10, 0), b"0" * 10)
    put(f"{A}/file", b"1" * 100, "ab")
    fcntl.flock(reader, fcntl.LOCK_EX)
    output, sink = os.pipe()
    same(os.read(output, os.sendfile(sink, reader, 0, 1000)), b"0" * 10 + b"1" * 100)
    fcntl.flock(reader, fcntl.LOCK_UN)

    put(f"{A}/file", b"2" * 100, "ab")
    fcntl.lockf(appender, fcntl.LOCK_EX)
    os.write(appender, b"3" * 5)
    same((os.lseek(appender, 0, os.SEEK_CUR), os.pread(reader, 9, 209)), (215, b"233333"))

    lock = os.open(f"{B}/lock", os.O_RDWR | os.O_CREAT)
    for size in 315, 420:
        put(f"{A}/file", b"4" * 100, "ab")
        # The second time, the pages have usually been dropped before the lock.
        time.sleep(0.5 if size == 420 else 0)
        fcntl.flock(lock, fcntl.LOCK_EX)
        same(len(os.read(output, os.sendfile(sink, reader, 0, 1000))), size)
        os.write(appender, b"5" * 5)
        same(os.lseek(appender, 0, os.SEEK_CUR), size + 5)
        fcntl.flock(lock, fcntl.LOCK_UN)


def locked_content():
    """The lock is on another file, and neither the size nor the time changes."""
    put(f"{A}/file", b"0")
    os.utime(f"{A}/file", (1, 1))
    lock = os.open(f"{B}/lock", os.O_RDWR | os.O_CREAT)
    reader = os.open(f"{B}/file", os.O_RDONLY)
    mapped = mmap.mmap(reader, 1, prot=mmap.PROT_READ)
    for digit in b"1", b"2", b"3":
        put(f"{A}/file", digit, "r+b")
        os.utime(f"{A}/file", (1, 1))
        fcntl.flock(lock, fcntl.LOCK_EX)
        same((mapped[:1], os.pread(reader, 1, 0)), (digit, digit))
        fcntl.flock(lock, fcntl.LOCK_UN)
    same(sorted(os.listdir(B)), ["file", "lock"])


def flock_after_close():
    put(f"{A}/lock", b"")
    for mount in A, B:
        other = os.open(f"{mount}/lock", os.O_RDONLY)
        for _ in range(25):
            holder = os.open(f"{A}/lock", os.O_RDONLY)
            fcntl.flock(holder, fcntl.LOCK_EX)
            os.close(holder)
            assert is_free(fcntl.flock, other), f"still locked on {mount}"
    holder = os.open(f"{A}/lock", os.O_RDONLY)
    fcntl.flock(holder, fcntl.LOCK_EX)
    os.close(os.dup(holder))
    assert not is_free(fcntl.flock, other), "the close of a duplicate ended the lock"


def largest_appends():
    """Each append touches 256 pages of memory, the most that the kernel puts into one request."""
    page = mmap.PAGESIZE

    def append(mount):
        memory = memoryview(mmap.mmap(-1, 257 * page))
        memory[:] = bytes([MOUNTS.index(mount)]) * len(memory)
        descriptor = os.open(f"{mount}/pieces", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        for _ in range(20):
            os.writev(descriptor, [memory[page - 50 : page + 50]] * 128)
        descriptor = os.open(f"{mount}/large", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        for _ in range(3):
            os.write(descriptor, memory[page - 1 :][: 1020 << 10])

    on_all(append)
    for name, size, count in ("pieces", 12_800, 20), ("large", 1020 << 10, 3):
        data = get(f"{A}/{name}")
        records = [set(data[at : at + size]) for at in range(0, len(data), size)]
        same(sorted(map(sorted, records)), [[i] for i in range(len(MOUNTS)) for _ in range(count)])


def in_threads(tasks):
    def run(task):
        try:
            task()
        except BaseException:
            traceback.print_exc()
            os._exit(1)

    threads = [threading.Thread(target=run, args=(task,)) for task in tasks]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def followed_logs():
    lines = [b"%99d\n" % i for i in range(20)]

    def tasks(path):
        writer = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        reader = os.open(path, os.O_RDONLY)

        def append():
            for i, line in enumerate(lines):
                os.write(writer, line)
                same(os.pread(reader, 100, 100 * i), line)

        def follow():
            while os.lseek(reader, 0, os.SEEK_CUR) < 100 * len(lines):
                if not os.read(reader, 65536):
                    time.sleep(0.01)

        return append, follow

    in_threads([task for i in range(100) for task in tasks(f"{A}/log-{i}")])
    same(get(f"{B}/log-99"), b"".join(lines))


def own_writes():
    put(f"{A}/file", bytes(1 << 20))
    descriptor = os.open(f"{A}/file", os.O_RDWR)

    def change_another_part():
        other = os.open(f"{B}/file", os.O_WRONLY)
        for _ in range(60):
            os.pwrite(other, b"other", 900_000)
            os.fsync(other)
            time.sleep(0.05)

    def read():
        while True:
            os.pread(descriptor, 8, 0)
            time.sleep(0.0002)

    changer, reader = spawn(change_another_part), spawn(read)
    try:
        count = 0
        while not (ended := os.waitpid(changer, os.WNOHANG))[0]:
            count += 1
            # Every tenth write ends within a page, which the kernel may keep locked.
            os.pwrite(descriptor, b"%8d" % count * (512 if count % 10 else 600), 0)
            same(os.pread(descriptor, 8, 0), b"%8d" % count)
        same(ended[1], 0)
    finally:
        os.kill(reader, signal.SIGKILL)


def ask(request):
    print(request, flush=True)
    sys.stdin.readline()


def many_dirty_files():
    """More files than the cluster lets a mount change without an acknowledgement."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (8192, 8192))
    files = [os.open(f"{A}/{i}", os.O_WRONLY | os.O_CREAT) for i in range(5000)]
    ask("mount")
    left = threading.Event()

    def write():
        while not left.is_set():
            for descriptor in files:
                os.pwrite(descriptor, b"data", 0)

    def leave():
        eventually(lambda: os.fstat(files[-1]).st_size)
        ask("unmount")
        left.set()

    in_threads([write, leave])
    os.fsync(files[-1])
    ask("mount")
    same({get(f"{B}/{i}") for i in range(0, 5000, 100)}, {b"data"})
    ask("unmount")


def killed_while_dropping():
    victim = int(sys.argv[4])
    # In a large hole the reader never reaches cached pages. So each drop has much to do, and ends at a page that is being read.
    size = 1 << 30
    put(f"{A}/file", b"")
    os.truncate(f"{A}/file", size)

    def append():
        descriptor = os.open(f"{A}/file", os.O_WRONLY | os.O_APPEND)
        while True:
            os.write(descriptor, b"line\n")
            time.sleep(0.01)

    def read():
        descriptor = os.open(f"{B}/file", os.O_RDONLY)
        try:
            while True:
                for at in range(0, size, 1 << 17):
                    os.pread(descriptor, 1 << 17, at)
        except OSError:
            pass

    def family():
        """The state of the mount's threads and of the processes that name its directory."""
        states = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                if int(pid) == victim or f"{B}/".encode() in get(f"/proc/{pid}/cmdline"):
                    states += [get(f"/proc/{pid}/task/{each}/stat") for each in os.listdir(f"/proc/{pid}/task")]
            except OSError:
                pass
        return [state.rpartition(b")")[2].split()[0] for state in states]

    def is_stopped_in_a_drop():
        os.kill(victim, signal.SIGSTOP)
        time.sleep(0.05)
        if b"D" in family():
            return True
        os.kill(victim, signal.SIGCONT)
        time.sleep(random.uniform(0, 0.1))  # A fixed pause could stay in step with the mount's timers.
        return False

    appender, reader = spawn(append), spawn(read)
    try:
        eventually(is_stopped_in_a_drop)
        os.kill(victim, signal.SIGKILL)
        eventually(lambda: not family())
    except AssertionError:
        os.kill(reader, signal.SIGKILL)  # It would keep the output open.
        raise
    else:
        join([reader])
    finally:
        os.kill(appender, signal.SIGKILL)


def handover():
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


def new_trees():
    # Each is one way for another mount to see a new tree for the first time.
    for i, look in enumerate([os.stat, os.listdir, lambda path: os.listdir(B), lambda path: os.path.exists(f"{path}/sub/late")]):
        os.makedirs(f"{A}/{i}/sub")
        file = os.open(f"{A}/{i}/sub/file", os.O_WRONLY | os.O_CREAT)
        os.utime(file, (1, 1))
        os.write(file, b"old")
        assert os.fstat(file).st_mtime > 1, "a write did not change the time"
        os.utime(file, (2, 3))
        os.fchown(file, 4, 5)
        os.fchmod(file, 0o4751)
        buffered = os.fstat(file)
        os.close(file)
        look(f"{B}/{i}")
        put(f"{A}/{i}/sub/late", b"")
        for found in buffered, os.stat(f"{B}/{i}/sub/file"):
            same((found.st_mtime, found.st_uid, found.st_gid, found.st_mode, found.st_size), (3, 4, 5, 0o104751, 3))
        same(get(f"{B}/{i}/sub/late"), b"")
        same(get(f"{B}/{i}/sub/file"), b"old")
        put(f"{A}/{i}/sub/file", b"new")
        same(get(f"{B}/{i}/sub/file"), b"new")
        put(f"{B}/{i}/sub/theirs", b"1")
        same(get(f"{A}/{i}/sub/theirs"), b"1")
        # No directory is private for a second after another mount has read one.
        time.sleep(1)


def sqlite_wal():
    def connect(mount):
        return sqlite3.connect(f"{mount}/db", timeout=0, isolation_level=None)

    first, neighbor, second = connect(A), connect(A), connect(B)
    first.executescript("pragma journal_mode=wal; create table t(x); insert into t values (1)")
    neighbor.execute("insert into t values (2)")
    try:
        second.execute("insert into t values (0)")
    except sqlite3.OperationalError:
        second.close()
    else:
        raise AssertionError("two mounts use one database in WAL mode")
    first.execute("insert into t values (3)")
    first.close()
    neighbor.close()
    same(connect(B).execute("select x from t").fetchall(), [(1,), (2,), (3,)])


def killed():
    theirs = os.open(f"{B}/lock", os.O_RDWR | os.O_CREAT)
    fcntl.flock(theirs, fcntl.LOCK_EX)
    page = mmap.mmap(-1, 4096)
    page.write(b"p" * 4096)
    os.write(os.open(f"{B}/direct", os.O_WRONLY | os.O_CREAT | os.O_DIRECT), page)
    os.write(theirs, b"synced")
    os.fsync(theirs)
    os.mkdir(f"{B}/new")
    log = os.open(f"{B}/new/log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    for _ in range(20):
        os.write(log, b"line")
        os.fsync(log)
    os.kill(int(sys.argv[4]), signal.SIGKILL)

    os.mkdir(f"{A}/after")
    ours = os.open(f"{A}/lock", os.O_RDWR)
    fcntl.flock(ours, fcntl.LOCK_EX)
    same(os.read(ours, 9), b"synced")
    same(get(f"{A}/direct"), b"p" * 4096)
    same(get(f"{A}/new/log"), b"line" * 20)


globals()[sys.argv[1]]()
