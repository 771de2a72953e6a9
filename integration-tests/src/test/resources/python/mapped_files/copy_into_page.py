size, stored, wrong = 1 << 18, mmap.mmap(-1, 4096), 0
source = os.open('source', os.O_RDWR | os.O_CREAT); os.write(source, b's' * size)
def store():
  with mmap.mmap(fd, 4096) as page:
    while not done.is_set() and (count := len(counts)) < 1000:
      page[count] = 1; counts.append(count); page.flush(); started.set()
for n in range(20):
  fd = os.open(str(n), os.O_RDWR | os.O_CREAT); os.write(fd, b'x' * 4096); os.fsync(fd)
  started, done, counts = threading.Event(), threading.Event(), []
  thread = threading.Thread(target=store); thread.start(); started.wait()
  assert os.copy_file_range(source, fd, size, 0, 1000) == size
  done.set(); thread.join()
  os.readv(os.open(str(n), os.O_DIRECT), [stored])
  wrong += stored[:] != (b'\1' * len(counts)).ljust(1000, b'x') + b's' * 3096
print(wrong)
