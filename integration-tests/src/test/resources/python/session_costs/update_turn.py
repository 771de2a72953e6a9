def turn(path, n):
    fd = os.open(path, os.O_RDWR | os.O_CREAT)
    fcntl.flock(fd, fcntl.LOCK_EX)
    assert int(os.pread(fd, os.fstat(fd).st_size, 0)) == n
    text = b'%d' % (n + 1) + b' ' * (n % 7)
    os.pwrite(fd, text, 0)
    os.ftruncate(fd, len(text))
    os.close(fd)
