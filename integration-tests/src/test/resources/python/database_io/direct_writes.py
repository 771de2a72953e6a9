import mmap, os, signal, sys
os.chdir(sys.argv[1])
log = os.open("log", os.O_CREAT | os.O_WRONLY)
for name, size in ("small", 16 << 10), ("large", 1 << 20):
    aligned = mmap.mmap(-1, size)
    aligned.write(b"p" * size)
    os.write(os.open(name, os.O_CREAT | os.O_WRONLY | os.O_DIRECT), aligned)
os.write(log, b"checkpoint")
os.fdatasync(log)
os.kill(int(sys.argv[2]), signal.SIGKILL)
