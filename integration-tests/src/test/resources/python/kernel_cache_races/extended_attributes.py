import errno
from concurrent.futures import ThreadPoolExecutor
together, pool = threading.Barrier(3), ThreadPoolExecutor(3)
def race(call):
  def attempt(mount):
    os.listxattr(mount / 'f'); together.wait()
    try: call(mount / 'f'); return 'ok'
    except OSError as e: return errno.errorcode[e.errno]
  return ' '.join(sorted(pool.map(attempt, (a, b, c))))
create = lambda path: os.setxattr(path, 'user.claim', b'', os.XATTR_CREATE)
remove = lambda path: os.removexattr(path, 'user.claim')
print(sorted({race(call) for call in 20 * [create, remove]}))
