def keep_fresh():
  while True: os.stat('.'); time.sleep(0.0001)
threading.Thread(target=keep_fresh, daemon=True).start()
for n in range(5):
  os.stat(str(n)); os.rename(b / str(n), b / str(n + 1))
print(os.stat('5').st_size)
