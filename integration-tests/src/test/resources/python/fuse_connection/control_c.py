import os, pty, signal, sys
child, terminal = pty.fork()
if child == 0:
    signal.signal(signal.SIGINT, lambda *_: os._exit(42))
    os.read(os.open(sys.argv[1], os.O_RDONLY | os.O_DIRECT), 4096)
    os._exit(1)
input()
os.write(terminal, b'\x03')
sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
