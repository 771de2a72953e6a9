def work(fd): os.write(fd, b'x'); os.fsync(fd)
files = [os.open(f'f{n}', os.O_CREAT | os.O_WRONLY) for n in range(24)]
os.fsync(files[-1])
print('ready'); input()
for fd in files: threading.Thread(target=work, args=(fd,)).start()
