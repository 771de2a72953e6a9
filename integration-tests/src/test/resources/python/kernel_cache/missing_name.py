os.mkdir('d')
opened = [os.open(f'{mount}/d', os.O_RDONLY) for mount in mounts]
look = lambda: [os.access('name', os.F_OK, dir_fd=fd) for fd in opened]
look(); print('ready'); input()
repeat(look, 2.2); input()
look()
open('d/name', 'w').close()
print(look())
