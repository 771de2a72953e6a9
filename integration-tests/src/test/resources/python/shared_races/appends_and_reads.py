logs = []
for n in range(count):
    writer = os.open(f'log{n}', os.O_CREAT | os.O_WRONLY | os.O_APPEND)
    os.write(writer, b'old')
    logs.append((writer, os.open(f'log{n}', os.O_RDONLY)))
print('ready'); input()
threads = [threading.Thread(target=os.write, args=(fd, b'new')) for fd, _ in logs]
for thread in threads: thread.start()
input()
for _, fd in logs: os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_WILLNEED)
print('reading')
for thread in threads: thread.join()
print({os.pread(fd, 9, 0) for _, fd in logs})
