import ctypes, struct
def field(mask, offset, layout):
    result = ctypes.create_string_buffer(256)
    assert ctypes.CDLL(None).statx(-100, b'd', 0, mask, result) == 0
    return struct.unpack_from(layout, result, offset)
links, ctime, mtime = (4, 16, 'I'), (0x80, 96, 'qI'), (0x40, 112, 'qI')
os.makedirs('d/first')
for attribute in links, ctime, mtime:
    for change in (lambda: os.mkdir('d/a'), lambda: os.rename('d/a', 'a'),
                   lambda: os.rename('a', 'd/a'), lambda: os.rmdir('d/a')):
        before = field(*attribute); time.sleep(0.002); change()
        assert field(*attribute) != before, attribute
print(os.stat('d').st_nlink)
