fd = os.open('f', os.O_RDONLY)
store()
last = (1 << 20) + 255 * 8192
print(os.lseek(fd, last, os.SEEK_DATA) - last, os.lseek(fd, 0, os.SEEK_HOLE))
