name = f'{kind}/d/old' + ('/f' if kind in ('link', 'tree') else '')
os.path.exists(a / name)
begin(f'{kind}/d/new', f'{kind}/d/old')
if kind == 'again':
    (c / 'again/next').write_text('written')
    os.rename(c / 'again/next', c / name)
else:
    with open(c / name, 'r+') as file: file.write('written')
print((a / name).read_text())
