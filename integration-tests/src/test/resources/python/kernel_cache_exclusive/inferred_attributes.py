import ctypes, struct
os.makedirs('a/moved'); os.mkdir('b'); os.listdir('a/moved')
os.rename('a/moved', 'b/moved')
with open('sparse', 'wb', 0) as f:
    f.truncate(1 << 20); f.write(bytes(4096)); os.fsync(f.fileno())
    f.seek(0); f.write(bytes(4096)); os.stat('sparse'); os.fsync(f.fileno())
while os.stat('sparse').st_blocks != 8: time.sleep(0.02)
names = ctypes.create_string_buffer(256)
ctypes.CDLL(None).getdents64(os.open('b/moved', 0), names, 256)
print(struct.unpack_from('Q', names, 24)[0] == os.stat('b').st_ino)
