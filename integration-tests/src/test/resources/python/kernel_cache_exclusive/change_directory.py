os.mkdir('d')
for n in range(200): os.close(os.open(f'd/{n}', os.O_CREAT | os.O_WRONLY))
