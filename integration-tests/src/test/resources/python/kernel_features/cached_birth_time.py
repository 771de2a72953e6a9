os.mknod('f')
out = ctypes.create_string_buffer(256)
began = time.monotonic()
for _ in range(2000):
    assert libc.statx(-100, b'f', 0, 0xfff, out) == 0
    os.stat('f')
print(int(time.monotonic() - began))
