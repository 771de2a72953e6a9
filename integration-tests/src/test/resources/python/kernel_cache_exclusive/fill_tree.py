for n in range(300):
    os.mkdir(str(n)); open(f'{n}/file', 'w').write(str(n)); os.symlink('file', f'{n}/link')
