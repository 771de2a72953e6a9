from pathlib import Path
a, b, c = map(Path, mounts)
def begin(source, target, witness=c):
    # Returns when the cluster has made a rename, whose call then waits for the first mount.
    # A listing would not do, because it would wait for leases of its own.
    changed = lambda: (witness / source).parent.stat().st_mtime_ns
    before = changed()
    threading.Thread(target=os.rename, args=(b / source, b / target)).start()
    while changed() == before: time.sleep(0.005)
