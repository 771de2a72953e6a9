# Makes the same random calls in a local directory and through mounts of one volume, and prints the first difference.
# The test defines "seed", "steps", "mounts" and the directory "local".
import collections, ctypes, errno, mmap, os, random, sys

NAMES = 'abc'
BLOCK = 4096
# A mount shares the stored data of a copy only from 256 KiB on.
SIZES = 1, 100, BLOCK, 70_000, 300_000, 300_000
PUNCH_HOLE = 0x03
libc = ctypes.CDLL(None, use_errno=True)


class Side:
    """The files as one kind of file system has them. Every write is synced, so all mounts must show it."""

    def __init__(self, is_local):
        self.is_local, self.appenders = is_local, []

    def use(self, path, flags, call):
        fd = os.open(path, flags | os.O_CREAT)
        try:
            result = call(fd)
            os.fsync(fd)
            return result
        finally:
            os.close(fd)

    def write(self, path, other, offset, data):
        return self.use(path, os.O_WRONLY, lambda fd: os.pwrite(fd, data, offset))

    def write_directly(self, path, other, offset, data):
        with mmap.mmap(-1, BLOCK) as aligned:
            aligned.write(data[:BLOCK])
            flags = os.O_WRONLY | (0 if self.is_local else os.O_DIRECT)
            return self.use(path, flags, lambda fd: os.pwrite(fd, aligned, offset // BLOCK * BLOCK))

    def read_directly(self, path, other, offset, data):
        with mmap.mmap(-1, 2 * BLOCK) as aligned:
            flags = os.O_RDONLY | (0 if self.is_local else os.O_DIRECT)
            return hash(aligned[:self.use(path, flags, lambda fd: os.preadv(fd, [aligned], offset // BLOCK * BLOCK))])

    def truncate(self, path, other, offset, data):
        os.truncate(path, offset)

    def punch(self, path, other, offset, data):
        place = ctypes.c_long(offset), ctypes.c_long(len(data))
        return self.use(path, os.O_RDWR, lambda fd: libc.fallocate(fd, PUNCH_HOLE, *place))

    def copy(self, path, other, offset, data):
        def copy_to(target):
            with open(other, 'rb') as source:
                if os.path.sameopenfile(source.fileno(), target):
                    return None
                os.lseek(target, offset, os.SEEK_SET)
                return sum(iter(lambda: os.copy_file_range(source.fileno(), target, 1 << 20), 0))
        return self.use(path, os.O_WRONLY, copy_to)

    def open_appender(self, path, other, offset, data):
        # The descriptor stays open and is not synced.
        self.appenders.append(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND | (os.O_TRUNC if offset % 2 else 0)))
        if len(self.appenders) > 4:
            os.close(self.appenders.pop(0))

    def append(self, path, other, offset, data):
        for fd in self.appenders:
            os.write(fd, data[:100])
            os.fsync(fd)

    def link(self, path, other, offset, data):
        os.link(other, path)

    def unlink(self, path, other, offset, data):
        os.unlink(path)

    def rename(self, path, other, offset, data):
        os.rename(other, path)


def list_while_changing(directory, changed, count, new_name):
    """Adds or renames a file for each entry. Returns whether that ended, and the first names that were not listed exactly once."""
    os.mkdir(directory)
    names = [f'{number}.jpg' for number in range(count)] + ['y']
    for name in names:
        os.mknod(f'{directory}/{name}')
    visits = collections.Counter()
    with os.scandir(directory) as entries:
        for visit, entry in enumerate(entries):
            # On ext4 a new name is listed with a chance of a half.
            if visit > 4 * len(names):
                return False, []
            visits[entry.name] += 1
            if new_name is None:
                os.rename(f'{changed}/{entry.name}', f'{changed}/{entry.name}.done')
            else:
                os.mknod(f'{changed}/' + new_name.format(name=entry.name, visit=visit))
    return True, [name for name in names if visits[name] != 1][:5]


def outcome(call, *arguments):
    try:
        return call(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]


def look(path):
    with open(path, 'rb') as file:
        found = os.fstat(file.fileno())
        return found.st_nlink, found.st_size, hash(file.read())


def require(step, what, seen, expected):
    if seen != expected:
        print(f'step {step}, {what}: {seen} instead of {expected}')
        sys.exit()


random.seed(seed)
model, volume = Side(True), Side(False)
CALLS = 'write write write_directly read_directly truncate punch copy copy copy open_appender open_appender link unlink rename'.split()
for step in range(steps):
    # The kernel does not ask for a file's size before an append, so that shows whether it has kept the right one.
    for call in [random.choice(CALLS)] + ['append'] * (random.random() < 0.6):
        mount, (name, other) = random.choice(mounts), random.sample(NAMES, 2)
        rest = random.randrange(random.choice(SIZES) + 1), random.randbytes(random.choice(SIZES))
        expected = outcome(getattr(model, call), f'{local}/{name}', f'{local}/{other}', *rest)
        require(step, call, outcome(getattr(volume, call), f'{mount}/{name}', f'{mount}/{other}', *rest), expected)
    # Looking makes the kernel fetch attributes, which would hide what it has got wrong.
    if random.random() < 0.3 or step == steps - 1:
        for name in NAMES:
            for mount in mounts:
                require(step, f'{mount}/{name}', outcome(look, f'{mount}/{name}'), outcome(look, f'{local}/{name}'))
NEW_NAMES = [None, 'thumb_{name}', 'new_{visit:06}']
for number, (count, new_name) in enumerate([(random.randrange(1, 20), each) for each in NEW_NAMES] + [(1100, random.choice(NEW_NAMES))]):
    # Each change through another mount takes commits, so the large directory is changed through its own.
    mount = random.choice(mounts)
    changing = mount if count > 20 else random.choice(mounts)
    require(steps, f'listing {count} names while adding {new_name}',
            outcome(list_while_changing, f'{mount}/{number}', f'{changing}/{number}', count, new_name),
            outcome(list_while_changing, f'{local}/{number}', f'{local}/{number}', count, new_name))
print('agrees')
