"""Prints what is to be preserved of the current directory; with "all", also what only pax keeps."""
import hashlib
import os
import stat
import sys

paths = [os.path.join(top, name) for top, directories, files in os.walk(b".") for name in directories + files]
for path in sorted([b"."] + paths):
    s = os.lstat(path)
    line = [path, oct(s.st_mode), s.st_uid, s.st_gid, s.st_rdev, s.st_mtime_ns // 10**9]
    if not stat.S_ISDIR(s.st_mode):
        line += [s.st_nlink, s.st_size, s.st_blocks * 1024 < s.st_size - 2**20]
    if stat.S_ISLNK(s.st_mode):
        line.append(os.readlink(path))
    elif sys.argv[1] == "all":
        line += [s.st_mtime_ns] + [(name, os.getxattr(path, name)) for name in sorted(os.listxattr(path))]
    if stat.S_ISREG(s.st_mode):
        with open(path, "rb") as file:
            line.append(hashlib.sha256(file.read()).hexdigest())
    print(line)
