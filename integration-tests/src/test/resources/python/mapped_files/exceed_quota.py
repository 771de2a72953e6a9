fd = os.open('f', os.O_CREAT | os.O_RDWR); os.ftruncate(fd, 4 << 20)
try: os.posix_fallocate(fd, 0, 4 << 20)
except OSError as e: print(e.strerror)
with mmap.mmap(fd, 0) as pages: pages[:] = b'x' * len(pages)
