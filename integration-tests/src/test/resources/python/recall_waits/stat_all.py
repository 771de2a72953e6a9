found = []
def look(n): found.append(os.stat(f'held-{n}'))
threads = [threading.Thread(target=look, args=(n,)) for n in range(callers)]
for each in threads: each.start()
for each in threads: each.join()
print(len(found))
