print('ready'); input()
exec(first)
print(oct(os.stat('d').st_mode & 0o777))
