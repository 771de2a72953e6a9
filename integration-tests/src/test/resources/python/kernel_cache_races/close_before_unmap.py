import ctypes
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.c_void_p
for n in range(20):
    fd = os.open(f'{mounts[n % 2]}/counter', os.O_RDWR)
    at = ctypes.c_void_p(libc.mmap(None, 4096, 3, mmap.MAP_SHARED, fd, 0))
    os.close(fd)
    ctypes.c_byte.from_address(at.value).value += 1
    if needs_msync: libc.msync(at, 4096, 4)
    libc.munmap(at, 4096)
print((c / 'counter').read_bytes()[0])
