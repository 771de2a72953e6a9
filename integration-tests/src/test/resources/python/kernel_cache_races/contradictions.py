def rename():
    os.rename(a / 'rename/old', a / 'rename/taken')
    return (a / 'rename/taken').read_text()
def list(): return os.listdir(a / 'list'), (a / 'list/new').exists(), (a / 'list/old').read_text()
def lock(): return fcntl.flock(guard, fcntl.LOCK_EX) or (a / 'lock/old').read_text()
def race(call):
    all_cached.wait()
    # A listing comes from the mount's cache, which can get the rename later than another.
    begin(f'{call.__name__}/new', f'{call.__name__}/old', a if call is list else c)
    seen[call.__name__] = call()
calls, seen, guard = [rename, list, lock], {}, open(a / 'guard')
cached = 'rename/old', 'list/old', 'list/new', 'lock/old'
all_cached = threading.Barrier(3, lambda: [os.stat(a / name) for name in cached])
threads = [threading.Thread(target=race, args=(each,)) for each in calls]
for each in threads: each.start()
for each in threads: each.join()
print(sorted(seen.items()))
