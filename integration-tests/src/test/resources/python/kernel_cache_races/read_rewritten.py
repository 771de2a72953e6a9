turn, empty = 0, set()
def read(mount):
    while turn < 20:
        for name in 'old', f'new-{(seen := turn)}':
            try:
                if not (mount / 'd' / name).read_text(): empty.add((name, seen))
            except FileNotFoundError: pass
        time.sleep(0.001)
for each in b, c: threading.Thread(target=read, args=(each,)).start()
while turn < 20:
    for name in 'old', f'new-{turn}': (a / 'd' / name).write_text('content')
    turn += 1
print(len(empty))
