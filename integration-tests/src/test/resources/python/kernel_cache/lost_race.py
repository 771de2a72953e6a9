import ctypes
libc, AT_FDCWD, RENAME_NOREPLACE = ctypes.CDLL(None, use_errno=True), -100, 1
os.mkdir('d'); open('source', 'w').close(); os.listdir(f'{mounts[1]}/d')
def win():
    input()
    threading.Thread(target=os.mkdir, args=(f'{mounts[1]}/d/name',)).start()
    while not os.listdir(f'{mounts[2]}/d'): time.sleep(0.005)
    print('won')
threading.Thread(target=win).start()
print('ready')
libc.renameat2(AT_FDCWD, b'source', AT_FDCWD, b'd/name', RENAME_NOREPLACE)
print(os.strerror(ctypes.get_errno()), os.path.isdir('d/name'))
