import signal
names, current, others = [str(n) for n in range(8)], mmap.mmap(-1, 1), []
os.mkdir('tmp'); os.mkdir('new')
for name in names: open('tmp/' + name, 'w').close(); os.link('tmp/' + name, 'new/' + name)
os.fsync(os.open('.', os.O_RDONLY))
os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
for checks in True, False:
  if not (child := os.fork()):
    signal.alarm(150)
    while True: checks and os.access(f'new/{current[0]}', os.R_OK)
  others.append(child)
if not (remover := os.fork()):
  os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
  for name in names: current[0] = int(name); os.unlink('tmp/' + name)
  os._exit(0)
os.waitpid(remover, 0)
for child in others: os.kill(child, signal.SIGKILL)
for name in names: os.link('new/' + name, 'tmp/' + name)
print({os.stat('new/' + name).st_nlink for name in names})
