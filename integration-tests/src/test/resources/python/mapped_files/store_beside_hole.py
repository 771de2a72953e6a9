import ctypes
libc, stored, wrong = ctypes.CDLL(None), mmap.mmap(-1, 4096), 0
def store():
  while not done.is_set():
    with mmap.mmap(fd, 4096) as page: page[0] = 1; page.flush()
    started.set()
for n in range(40):
  fd = os.open(str(n), os.O_RDWR | os.O_CREAT); os.write(fd, b'x' * 4096); os.fsync(fd)
  started, done = threading.Event(), threading.Event()
  thread = threading.Thread(target=store); thread.start(); started.wait()
  assert libc.fallocate(fd, mode, ctypes.c_long(1000), ctypes.c_long(1000)) == 0
  done.set(); thread.join()
  os.readv(os.open(str(n), os.O_DIRECT), [stored])
  wrong += stored[:] != b'\1' + b'x' * 999 + bytes(1000) + b'x' * 2096
print(wrong)
