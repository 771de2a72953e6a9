def append(fd, line):
  fcntl.flock(fd, fcntl.LOCK_EX); os.write(fd, line); os.fsync(fd); os.close(fd)
seen = set()
for old in 'old', '', 'old', '':
  (a / 'log').write_text(old); (b / 'log').read_text()
  first = os.open(a / 'log', os.O_WRONLY | os.O_APPEND | os.O_TRUNC)
  append(os.open(b / 'log', os.O_WRONLY | os.O_APPEND), b'b')
  append(first, b'a')
  seen.add((c / 'log').read_text())
print(seen)
