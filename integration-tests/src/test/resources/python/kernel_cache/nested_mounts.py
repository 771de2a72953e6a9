import ctypes
libc = ctypes.CDLL(None)
os.mkdir('nested')
held, removed = open('held', 'w'), open('removed', 'w').close()
CLONE_NEWNS, MS_REC, MS_PRIVATE = 0x20000, 0x4000, 0x40000
assert libc.unshare(CLONE_NEWNS) == 0
assert libc.mount(None, b'/', None, MS_REC | MS_PRIVATE, None) == 0
assert libc.mount(b'test', b'nested', b'tmpfs', 0, None) == 0
assert os.path.exists('removed') and not os.path.exists('created')
os.rename(f'{mounts[1]}/removed', f'{mounts[1]}/created')
print(os.path.exists('removed'), os.path.exists('created'), os.path.exists('held'),
      os.path.ismount('nested'), os.readlink(f'/proc/self/fd/{held.fileno()}').endswith('held'))
