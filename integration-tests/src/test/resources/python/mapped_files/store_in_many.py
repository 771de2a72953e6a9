fds = [os.open(str(number), os.O_CREAT | os.O_RDWR) for number in range(100)]
for fd in fds: os.ftruncate(fd, 1 << 18)
maps = [mmap.mmap(fd, 0) for fd in fds]
for each in maps: each[::8192] = b'x' * 32
