import ctypes
CLONE_NEWNS, MS_REC, MS_PRIVATE, libc = 0x20000, 0x4000, 0x40000, ctypes.CDLL(None)
assert libc.unshare(CLONE_NEWNS) == 0
assert libc.mount(None, b'/', None, MS_REC | MS_PRIVATE, None) == 0
fd = os.open('file', os.O_CREAT | os.O_RDWR); os.ftruncate(fd, 65536)
pages = mmap.mmap(fd, 0); pages[:] = b'x' * 65536
print('ready'); input()
