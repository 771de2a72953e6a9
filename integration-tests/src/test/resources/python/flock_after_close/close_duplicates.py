os.close(os.dup(fd)); print('closed')
while True: os.close(os.dup(fd)); time.sleep(0.05)
