import os, sys
from concurrent.futures import ThreadPoolExecutor
data = os.urandom(1 << 20)
def large(fd):
    assert os.write(fd, data) == len(data)
    os.fsync(fd)
    os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
    assert os.pread(fd, len(data), 0) == data
def small(fd):
    os.write(fd, b'x' * 100)
    os.fsync(fd)
def names(root):
    for n in range(200): os.mkdir(f'{root}/d{n}')
jobs = []
for root in [entry.path for entry in os.scandir(sys.argv[1]) if entry.name.startswith('v-')]:
    files = [os.open(f'{root}/f{n}', os.O_CREAT | os.O_RDWR) for n in range(16)]
    jobs += [(large if n < 4 else small, fd) for n, fd in enumerate(files)] + [(names, root)]
print(len(jobs), flush=True)
input()
with ThreadPoolExecutor(len(jobs)) as pool:
    for result in [pool.submit(*job) for job in jobs]: result.result()
