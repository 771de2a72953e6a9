import errno, socket
other = os.open('other', os.O_CREAT)
# This path takes no lookup on the volume.
link = lambda name: os.link(str(other), name, src_dir_fd=os.open('/proc/self/fd', os.O_PATH))
results = []
for n, create in enumerate([os.mkdir, os.mkfifo, lambda name: os.symlink('x', name), link, socket.socket(socket.AF_UNIX).bind]):
  old, new = f'{n}/old', f'{n}/new'
  os.stat(old)
  if when == 'during': begin(old, new, a)
  else: os.rename(b / old, b / new)
  try: create(new)
  except OSError as e: results.append(errno.errorcode[e.errno])
print(*results)
