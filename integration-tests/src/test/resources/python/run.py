"""Runs the statements in the first argument. The tests start every Python program this way."""
import os
import sys
import threading

THREAD_DIED = 99


def end_program(error):
    """Python would only print the error of a thread, and the test would pass without its work."""
    threading.__excepthook__(error)
    os._exit(THREAD_DIED)


def run_file(path):
    """All files and statements of a program share their variables."""
    with open(path, encoding="utf-8") as source:
        code = compile(source.read(), path, "exec")
    exec(code, globals())


threading.excepthook = end_program
exec(sys.argv.pop(1), globals())
