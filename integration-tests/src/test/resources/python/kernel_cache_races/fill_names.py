for kind in 'file', 'again', 'link', 'tree': os.makedirs(f'{kind}/d')
for name in 'file/d/new', 'file/d/old', 'again/d/new', 'again/d/old': open(name, 'w').close()
for name in 'new', 'old':
    os.mkdir(f'link/{name}'); open(f'link/{name}/f', 'w').close()
    os.symlink(f'../{name}', f'link/d/{name}')
os.makedirs('tree/d/old'); os.makedirs('tree/d/new'); open('tree/d/new/f', 'w').close()
