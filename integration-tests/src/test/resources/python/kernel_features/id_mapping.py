pod = subprocess.Popen(['unshare', '-U', 'sh', '-c', 'echo; read x'], stdin=-1, stdout=-1, cwd='/')
pod.stdout.readline()
for name in 'uid_map', 'gid_map':
    with open(f'/proc/{pod.pid}/{name}', 'w') as file: file.write('0 100000 65536')
OPEN_TREE, MOUNT_SETATTR, IDMAP, EMPTY_PATH = 428, 442, 0x100000, 0x1000
tree = libc.syscall(OPEN_TREE, -100, b'.', 1)
change = struct.pack('4Q', IDMAP, 0, 0, os.open(f'/proc/{pod.pid}/ns/user', os.O_RDONLY))
if libc.syscall(MOUNT_SETATTR, tree, b'', EMPTY_PATH, change, ctypes.c_size_t(32)):
    print('unsupported'); sys.exit()
os.chmod('.', 0o777); os.setegid(100008); os.seteuid(100007)
os.mkdir('d', dir_fd=tree); os.symlink('d', 'l', dir_fd=tree)
os.close(os.open('f', os.O_CREAT, dir_fd=tree))
for place in None, tree:
    print({os.lstat(name, dir_fd=place)[4:6] for name in 'dlf'})
