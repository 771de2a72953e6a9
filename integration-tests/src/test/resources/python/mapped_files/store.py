import ctypes
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.c_void_p
fd = os.open('f', os.O_CREAT | os.O_RDWR)
os.ftruncate(fd, 8 << 20)
at = libc.mmap(None, ctypes.c_size_t(8 << 20), 3, mmap.MAP_SHARED, fd, ctypes.c_long(0))
os.close(fd)
def store():
    for page in range(256): ctypes.memset(at + (1 << 20) + page * 8192, ord('x'), 1)
