os.mkdir('d'); open('d/file', 'w').write('cached'); os.fsync(os.open('.', 0))
directory, held = os.open('d', 0), os.open('d/file', 0)
def fails(call):
    try: call()
    except OSError as e: return e.errno == 5
by_path = [lambda: os.stat(f'{sys.argv[1]}/d/file'), lambda: os.stat('d/missing'),
           lambda: os.fstat(held), lambda: os.pread(held, 1, 6), lambda: os.pread(held, 6, 0)]
assert not any(fails(call) for call in 2 * by_path)
print('ready'); input()
fails(lambda: os.mkdir('other') or os.fsync(directory))
print(fails(lambda: os.open('file', 0, dir_fd=directory)), fails(lambda: os.listdir(directory)))
while not all(fails(call) for call in by_path): time.sleep(0.02)
print('noticed')
