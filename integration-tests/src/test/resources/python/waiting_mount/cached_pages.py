import ctypes
fd = os.open('f', os.O_CREAT | os.O_RDWR); os.write(fd, b'x' * (4 << 20)); os.fsync(fd)
os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_RANDOM)
pages, cached = mmap.mmap(fd, 0), ctypes.create_string_buffer(1)
last = ctypes.c_void_p(ctypes.addressof(ctypes.c_char.from_buffer(pages, 3 << 20)))
pages[2 << 20] = 1; os.pread(fd, 1, 3 << 20)
is_cached = lambda: ctypes.CDLL(None).mincore(last, 4096, cached) or cached.raw[0] & 1
assert is_cached()
print('ready'); input()
reader = threading.Thread(target=os.pread, args=(fd, 1, 0)); reader.start()
while is_cached(): time.sleep(0.02)
print('dropped', reader.is_alive())
print(os.pread(fd, 1, 2 << 20)[0], os.pread(fd, 1, 3 << 20))
