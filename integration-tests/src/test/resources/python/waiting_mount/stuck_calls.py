for call in (os.mkdir, os.listdir):
    try: call('d')
    except OSError as e: print(e.errno in (5, 103, 107))
