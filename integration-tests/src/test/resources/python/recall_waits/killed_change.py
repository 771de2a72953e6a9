fd = os.open('f', os.O_PATH)
print('ready'); input()
os.chmod(f'/proc/self/fd/{fd}', 0o777)
