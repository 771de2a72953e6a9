for name in 'pages', 'locks': os.mkdir(name)
def edit(n):
    first, second = mounts[n % 3], mounts[(n + 1) % 3]
    assert not os.path.exists(f'{first}/pages/{n}')
    os.mkdir(f'{first}/locks/lock')
    open(f'{second}/pages/new', 'x').close()
    os.rename(f'{second}/pages/new', f'{second}/pages/{n}')
    os.rmdir(f'{second}/locks/lock')
    for mount in mounts:
        assert os.path.exists(f'{mount}/pages/{n}')
        assert not os.path.exists(f'{mount}/locks/lock')
for n in range(3): edit(n)
print('ready'); input()
for n in range(3, 18): edit(n)
