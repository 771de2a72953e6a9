import ctypes
AT_FDCWD, AT_STATX_FORCE_SYNC, STATX_NLINK = -100, 0x2000, 4
os.mkdir('d')
exec(earlier_changes)
os.stat('d')
arguments = AT_FDCWD, b'd', AT_STATX_FORCE_SYNC, STATX_NLINK, ctypes.create_string_buffer(256)
slow = threading.Thread(target=ctypes.CDLL(None).statx, args=arguments)
print('ready'); input()
slow.start(); input()
os.mkdir('d/child'); print('made')
slow.join(); print(os.stat('d').st_nlink)
