import ctypes, struct
setup, submit, get_events = (206, 209, 208) if os.uname().machine == 'x86_64' else (0, 2, 4)
call, long, context = ctypes.CDLL(None).syscall, ctypes.c_long, ctypes.c_long()
fd = os.open('f', os.O_CREAT | os.O_RDWR | os.O_DIRECT)
os.ftruncate(fd, 8192); os.utime(fd, (1, 1)); os.fsync(fd)
page = mmap.mmap(-1, 4096); address = ctypes.addressof(ctypes.c_char.from_buffer(page))
write = ctypes.create_string_buffer(struct.pack('QIIHhIQQq', 0, 0, 0, 1, 0, fd, address, 4096, 0), 64)
assert call(setup, 1, ctypes.byref(context)) == 0
assert call(submit, context, long(1), ctypes.byref(long(ctypes.addressof(write)))) == 1
print('ready'); input()
print(os.fstat(fd).st_mtime)
assert call(get_events, context, long(1), long(1), ctypes.create_string_buffer(32), None) == 1
print(os.fstat(fd).st_mtime > 1)
