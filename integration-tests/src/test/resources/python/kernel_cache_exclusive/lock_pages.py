import ctypes
locked = [mmap.mmap(f.fileno(), 0, prot=mmap.PROT_READ) for n in range(300) for f in [open(f'{n}/file')]]
MCL_CURRENT = 1; ctypes.CDLL(None).mlockall(MCL_CURRENT)
