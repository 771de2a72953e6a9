from concurrent.futures import ThreadPoolExecutor
def empty_ranges(number):
    fd = os.open(str(number), os.O_CREAT | os.O_RDWR)
    os.pwrite(fd, b'x', 1 << 20)
    starts = (os.lseek(fd, 0, os.SEEK_DATA) for _ in range(100))
    return sum(os.lseek(fd, start, os.SEEK_HOLE) == start for start in starts)
print(sum(ThreadPoolExecutor(4).map(empty_ranges, range(4))))
