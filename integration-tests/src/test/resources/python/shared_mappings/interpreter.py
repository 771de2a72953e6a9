for line in sys.stdin:
    result = 'ok'
    try: exec(line)
    except Exception as error: result = error
    print(result)
