import errno
results = []
for n, create in enumerate([os.mkdir, os.mkfifo, lambda to: os.symlink('other', to), lambda to: os.link('other', to)]):
  time.sleep(1.3); os.stat('other'); os.stat(str(n)); os.rename(b / str(n), b / str(n + 1))
  try: create(str(n + 1))
  except OSError as e: results.append(errno.errorcode[e.errno])
print(*results)
