files = {}
def turn(path, n):
    if path not in files: files[path] = os.open(path, os.O_RDWR)
    getattr(fcntl, call)(files[path], fcntl.LOCK_EX | fcntl.LOCK_NB)
    getattr(fcntl, call)(files[path], fcntl.LOCK_UN)
