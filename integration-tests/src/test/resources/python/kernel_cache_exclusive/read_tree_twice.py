def read():
    total = 0
    for name in os.listdir():
        assert os.path.isdir(name) and not os.path.exists(f'{name}/missing')
        total += sum(int(open(f'{name}/{each}').read()) for each in os.listdir(name))
    return total
read(); read()
for name in os.listdir(): os.stat(name)
print('ready')
for seconds in sys.stdin: time.sleep(int(seconds)); print(read())
