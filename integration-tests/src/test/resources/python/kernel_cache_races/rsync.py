import subprocess
for n in range(20): os.makedirs(f'{release}/{n}'); Path(f'{release}/{n}/code').write_text('new')
def serve():
    for n in range(20): os.stat(a / f'site/{n}/code')
def save():
    with open(c / 'sessions/old', 'r+') as file: file.write('1')
    (c / f'sessions/{time.time_ns()}').write_text('1')
def repeat(work):
    while copy.poll() is None: work(); time.sleep(0.02)
kept = open(a / 'sessions/old'); serve()
copy = subprocess.Popen([rsync, '-r', release + '/', b / 'site'])
threads = [threading.Thread(target=repeat, args=(each,)) for each in (serve, save)]
for each in threads: each.start()
for each in threads: each.join()
print(copy.wait(), {(a / f'site/{n}/code').read_text() for n in range(20)})
