def repeat(action, seconds=1.2):
    began, calls = time.monotonic(), 0
    while calls < 100 or time.monotonic() < began + seconds:
        action(); calls += 1; time.sleep(0.002)
    print(int(time.monotonic() - began) + 1)
