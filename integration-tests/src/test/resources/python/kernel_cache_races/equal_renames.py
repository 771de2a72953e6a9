for mount in a, b, c: os.stat(mount / 'd'); os.stat(mount / 'e')
exec(prelude)
def lose():
  try: os.rename(a / source, a / target); print('both have won')
  except FileNotFoundError: print('lost')
print('ready'); input()
threading.Thread(target=lose).start()
input(); begin(source, target, a); print('won')
