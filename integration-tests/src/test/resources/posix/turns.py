# Random calls through several mounts of a shared volume, compared with a local directory.
# The test defines "seeds", "local" and, except for fill(), "mounts" and "needs_msync".
# Each seed has a directory of its own, and all run at once, so that their waits overlap.
import ctypes, errno, fcntl, itertools, mmap, os, random, shutil, stat, threading, time, traceback

NAMES = 'abc'
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.c_void_p


def is_busy(seed):
    """Such a directory has only files, and one mount has just changed it, so the others treat its files as new."""
    return seed % 3 == 0


def fill(directory, seed):
    choices = random.Random(seed)
    kinds = ['missing', 'file', 'file'] + ['file' if is_busy(seed) else 'tree'] * 2
    os.mkdir(directory)
    for name in NAMES:
        path, kind = f'{directory}/{name}', choices.choice(kinds)
        if kind == 'tree':
            os.makedirs(f'{path}/in-{name}')
        elif kind == 'file':
            write(path, name)


def write(path, text, mode='w'):
    with open(path, mode) as file:
        file.write(text)


def outcome(call, *arguments):
    try:
        return call(*arguments)
    except OSError as e:
        return errno.errorcode[errno.EEXIST if e.errno == errno.ENOTEMPTY else e.errno]


def look(path):
    def content(fd):
        return sorted(os.listdir(fd)) if stat.S_ISDIR(os.fstat(fd).st_mode) else os.read(fd, 999)

    fd = outcome(os.open, path, os.O_RDONLY)
    if isinstance(fd, str):
        return fd
    found = outcome(content, fd)
    os.close(fd)
    # A directory was removed after the open.
    return 'ENOENT' if found == 'ESTALE' else found


def state(directory):
    return {name: look(f'{directory}/{name}') for name in NAMES}


def make_empty(path):
    write(path, '', 'x')


def choose_change(choices):
    call = choices.choice([os.rename] * 5 + [os.unlink, os.rmdir, os.mkdir, make_empty])
    return call, choices.sample(NAMES, 2 if call == os.rename else 1)


def apply(change, directory):
    call, names = change
    return outcome(call, *(f'{directory}/{name}' for name in names))


def in_order(seed, changes, order):
    """Makes the changes locally. Returns their results, and the states from each change on."""
    directory = f'{local}/{seed}'
    shutil.rmtree(directory, ignore_errors=True)
    fill(directory, seed)
    results, states = {}, {}
    for number in order:
        results[number], states[number] = apply(changes[number], directory), []
        for each in states.values():
            each.append(state(directory))
    return results, states


def plan_race(seed):
    """Two changes, if possible ones whose order matters, and what each order gives."""
    choices = random.Random(f'race {seed}')
    for attempt in itertools.count():
        changes = [choose_change(choices), choose_change(choices)]
        # The kernel looks the two names of a rename up one after the other.
        if len(changes[0][1]) == 2 and set(changes[0][1]) == set(changes[1][1]):
            continue
        orders = {order: in_order(seed, changes, order) for order in itertools.permutations((0, 1))}
        endings = {repr((sorted(results.items()), states[0][-1])) for results, states in orders.values()}
        if len(endings) == 2 or attempt > 20:
            return changes, orders


def race(seed, plan, together):
    """Two mounts each make a change and then look at its names. One order must explain it all."""
    choices, (changes, orders) = random.Random(f'mounts {seed}'), plan
    # Busy directories share their two mounts. Otherwise one race would wait for another's leases, until its own had expired.
    directories = [f'{mount}/{seed}' for mount in (random.Random(seeds[0]) if is_busy(seed) else choices).sample(mounts, 2)]
    delays, results, seen = [0, choices.choice([0, 0.1, 0.1, 0.5])], {}, {}

    def take_part(number):
        if number == 1 and is_busy(seed):
            make_empty(f'{directories[number]}/other')
            os.unlink(f'{directories[number]}/other')
        together.wait()
        for name in NAMES:
            os.path.exists(f'{directories[number]}/{name}')
        together.wait()
        time.sleep(delays[number])
        results[number] = apply(changes[number], directories[number])
        seen[number] = {name: look(f'{directories[number]}/{name}') for name in changes[number][1]}

    in_parallel(take_part, (0, 1))
    finals = [state(f'{mount}/{seed}') for mount in mounts]
    for order, (expected, states) in orders.items():
        if results == expected and all(final == states[0][-1] for final in finals) and all(
                any(each[name] == found for each in states[number])
                for number in order for name, found in seen[number].items()):
            in_order(seed, changes, order)
            return
    raise AssertionError(f'{changes} gave {results}, then {seen}, and at last {finals}')


def count_in_mapping(path, closes_first):
    fd = os.open(path, os.O_RDWR)
    if os.fstat(fd).st_size == 0:
        return os.close(fd)
    at = ctypes.c_void_p(libc.mmap(None, 1, mmap.PROT_READ | mmap.PROT_WRITE, mmap.MAP_SHARED, fd, 0))
    if closes_first:
        os.close(fd)
    ctypes.c_byte.from_address(at.value).value ^= 1
    if closes_first and needs_msync:
        libc.msync(at, 1, 4)
    libc.munmap(at, 1)
    if not closes_first:
        os.close(fd)


def choose_step(choices):
    """A function of a directory and of the list of its open files."""
    name, other = choices.sample(NAMES, 2)
    change, text, number = choose_change(choices), 'x' * choices.randrange(9), choices.randrange(60)

    def read_locked(directory, held):
        fd = held[number % len(held)]
        fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        content = os.pread(fd, 999, 0)
        if number % 3:
            fcntl.flock(fd, fcntl.LOCK_UN)
        return content

    steps = {
        'change': lambda directory, held: apply(change, directory),
        'change again': lambda directory, held: apply(change, directory),
        'link': lambda directory, held: os.link(f'{directory}/{name}', f'{directory}/{other}'),
        'rewrite': lambda directory, held: write(f'{directory}/{name}', text),
        'append': lambda directory, held: write(f'{directory}/{name}', text, 'a'),
        'list': lambda directory, held: sorted(os.listdir(directory)),
        'map': lambda directory, held: count_in_mapping(f'{directory}/{name}', number % 2),
        'hold': lambda directory, held: held.append(os.open(f'{directory}/{name}', os.O_RDWR)),
        'lock': lambda directory, held: held and read_locked(directory, held),
        'close': lambda directory, held: held and os.close(held.pop(number % len(held))),
    }
    return choices.choice(list(steps.items()))


def take_turns(seed):
    choices, held, held_locally, done = random.Random(f'turns {seed}'), [], [], []
    for _ in range(12):
        (kind, step), mount, witness = choose_step(choices), choices.choice(mounts), choices.choice(mounts)
        done.append(kind)
        seen = outcome(step, f'{mount}/{seed}', held), state(f'{witness}/{seed}')
        expected = outcome(step, f'{local}/{seed}', held_locally), state(f'{local}/{seed}')
        assert seen == expected, f'after {done}: {seen} instead of {expected}'


def in_parallel(work, items):
    def run(item):
        try:
            work(item)
        except Exception:
            print(f'seed {item}: {traceback.format_exc()}')

    threads = [threading.Thread(target=run, args=(item,)) for item in items]
    for each in threads:
        each.start()
    for each in threads:
        each.join()


def compare():
    plans = {seed: plan_race(seed) for seed in seeds}
    for kind in True, False:
        group = [seed for seed in seeds if is_busy(seed) == kind]
        together = threading.Barrier(2 * len(group))
        in_parallel(lambda seed: race(seed, plans[seed], together), group)
    print('raced')
    input()
    in_parallel(take_turns, seeds)
    print('agrees')
