import random
random.seed(seed)
NAMES, DIRECTORIES, STEPS = 'abc', ['0', '1'], 20

def look(path):
    try:
        found = os.stat(path)
        return found.st_mode & 0o777, found.st_size
    except FileNotFoundError:
        return None

def watch(mount):
    while True:
        for directory in DIRECTORIES:
            for name in NAMES: look(f'{mount}/{directory}/{name}')
        time.sleep(0.02)

def require(what, seen, expected):
    if seen != expected:
        print(f'outdated {what}: {seen} instead of {expected}')
        os._exit(0)

def check(directory, model, held):
    for mount in mounts:
        path = f'{mount}/{directory}'
        if mount in held:
            require('listing', os.listdir(held[mount]), sorted(model))
            os.close(held.pop(mount))
        for name in NAMES:
            seen = look(f'{path}/{name}')
            require('name', seen is None, name not in model)
            require('attributes', seen, model.get(name))
        for _ in range(3):
            require('listing', os.listdir(path), sorted(model))
        if random.random() < 0.5:
            held[mount] = os.open(path, os.O_RDONLY)
            os.listdir(held[mount])

def change(path, model):
    name, other = random.sample(NAMES, 2)
    file, choice = f'{path}/{name}', random.randrange(5)
    if name not in model or choice == 0:
        mode, size = model.get(name, (0o644, 0))
        with open(file, 'a') as opened: opened.write('x')
        model[name] = mode, size + 1
    elif choice < 3:
        model[name] = 0o600 + random.randrange(64), model[name][1]
        os.chmod(file, model[name][0])
    elif choice == 3:
        os.rename(file, f'{path}/{other}')
        model[other] = model.pop(name)
    else:
        os.unlink(file)
        del model[name]
    # Like rsync, this restores the time by which the kernel would notice a changed listing.
    os.utime(path, (0, 0))

os.umask(0o022)
for directory in DIRECTORIES: os.mkdir(directory)
for mount in mounts: threading.Thread(target=watch, args=(mount,), daemon=True).start()
for directory in DIRECTORIES:
    model, held = {}, {}
    check(directory, model, held)
    for _ in range(STEPS):
        change(f'{random.choice(mounts)}/{directory}', model)
        check(directory, model, held)
print('agrees')
os._exit(0)
