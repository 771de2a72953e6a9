fd = os.open('lock', os.O_RDONLY)
fcntl.flock(fd, fcntl.LOCK_EX)
print('ready'); input()
