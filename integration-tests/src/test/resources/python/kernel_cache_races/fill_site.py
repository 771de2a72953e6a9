for n in range(20): os.makedirs(f'site/{n}'); open(f'site/{n}/code', 'w').close()
os.mkdir('sessions'); open('sessions/old', 'w').close()
