for directory in 'rename', 'list', 'lock':
    os.mkdir(directory)
    for name in 'old', 'new': open(f'{directory}/{name}', 'w').write(name)
open('guard', 'w').close()
