import os, sys
files = [os.open(f'{sys.argv[1]}/{n}', os.O_CREAT | os.O_WRONLY) for n in range(40)]
for file in files: os.write(file, b'ab')
print('written', flush=True)
input()
print('blocking', flush=True)
os.mkdir(f'{sys.argv[1]}/other')
