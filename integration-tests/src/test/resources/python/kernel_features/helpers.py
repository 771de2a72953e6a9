import ctypes, errno, struct, subprocess
libc = ctypes.CDLL(None, use_errno=True)
def sh(command):
    return subprocess.check_output(command, shell=True, text=True, stderr=subprocess.STDOUT).strip()
def whiteout(old, new, flags=0):
    failed = libc.renameat2(-100, old, -100, new, 4 | flags)
    return errno.errorcode[ctypes.get_errno()] if failed else 'ok'
