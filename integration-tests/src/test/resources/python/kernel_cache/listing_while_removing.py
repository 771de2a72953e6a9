names = [f'{n:0250}' for n in range(190)]
for name in names: open(name, 'w').close()
def list_often():
    for _ in range(4): os.listdir(); time.sleep(0.02)
list_often()
seen = []
for entry in os.scandir():
    seen.append(entry.name)
    if len(seen) == 10:
        for name in seen: os.unlink(name)
        list_often()
print(seen == names)
