size = 1 << 20
with open('source', 'wb') as file: file.write(os.urandom(size))
log = os.open('log', os.O_WRONLY | os.O_CREAT | os.O_APPEND)
source, target, copied = os.open('source', 0), os.open('log', os.O_WRONLY), 0
while copied < size: copied += os.copy_file_range(source, target, size)
os.write(log, b'appended line'); os.fsync(log)
print(open('log', 'rb').read().find(b'appended line'))
