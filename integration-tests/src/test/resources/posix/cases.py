"""Checks of Linux file system behavior. Run as root: cases.py NAME, in an empty directory.

Each case except those that say otherwise also passes on ext4. NAME_again runs after a remount.
"""
import errno
import os
import random
import shutil
import subprocess
import sys

MIB = 1 << 20
NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]


def same(found, expected):
    assert found == expected, f"found {found!r:.300}, expected {expected!r:.300}"


def fails(number, call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        same(errno.errorcode[error.errno], errno.errorcode[number])
    else:
        raise AssertionError(f"no {errno.errorcode[number]}")


def sh(command, prefix=()):
    return subprocess.run([*prefix, "sh", "-ec", command], check=True, text=True, stdout=subprocess.PIPE).stdout.strip()


def nobody_can(command):
    return subprocess.run([*NOBODY, "sh", "-ec", command], capture_output=True).returncode == 0


def acl(path):
    return ",".join(sh(f"getfacl -cnE {path}").split())


def mode(path):
    return sh(f"stat -c %a {path}")


def content(path):
    with open(path, "rb") as file:
        return file.read()


def data(size):
    return random.Random(size).randbytes(size)


def create(path, written=b""):
    descriptor = os.open(path, os.O_CREAT | os.O_RDWR, 0o644)
    same(os.write(descriptor, written), len(written))
    return descriptor


def xattrs():
    os.close(create("f"))
    same(os.listxattr("f"), [])
    fails(errno.ENODATA, os.getxattr, "f", "user.a")
    fails(errno.ENODATA, os.removexattr, "f", "user.a")
    fails(errno.ENODATA, os.setxattr, "f", "user.a", b"1", os.XATTR_REPLACE)
    fails(errno.EOPNOTSUPP, os.setxattr, "f", "other.a", b"1")
    os.setxattr("f", "user.a", b"1", os.XATTR_CREATE)
    fails(errno.EEXIST, os.setxattr, "f", "user.a", b"2", os.XATTR_CREATE)
    os.setxattr("f", "user.a", data(2000), os.XATTR_REPLACE)
    for name in "user.empty", "user.gone", "trusted.t":
        os.setxattr("f", name, b"")
    os.removexattr("f", "user.gone")
    sh("mkdir source; cp -a f source; setfacl -m u:7:r source/f; rsync -aAX source/ copy/")
    xattrs_again()


def xattrs_again():
    same(sorted(os.listxattr("f")), ["trusted.t", "user.a", "user.empty"])
    same(os.getxattr("f", "user.empty"), b"")
    same(os.getxattr("copy/f", "user.a"), data(2000))
    same(acl("copy/f"), "user::rw-,user:7:r--,group::r--,mask::r--,other::r--")
    same(sh(f"{sys.executable} -c \"import os; print(sorted(os.listxattr('f')))\"", NOBODY), "['user.a', 'user.empty']")


def large_xattrs():
    """The limit is Trivet's."""
    for i in range(40):
        os.close(create(f"f{i}"))
        os.setxattr(f"f{i}", "user.a", data(65000))
    fails(errno.ENOSPC, os.setxattr, "f0", "user.b", data(1000))


def large_xattrs_again():
    same(os.listxattr("f0"), ["user.a"])
    same(os.getxattr("f39", "user.a"), data(65000))


def acls():
    sh("echo secret >f; chmod 600 f")
    assert not nobody_can("cat f")
    sh("setfacl -m u:65534:rw f")
    same(mode("f"), "660")
    assert nobody_can("cat f; echo more >>f")
    sh("chmod g-w f")
    assert not nobody_can("echo more >>f")
    sh("touch plain; setfacl --set u::rwx,g::r,o::- plain")
    sh("touch foreign; chown 65534:7 foreign; chmod 2755 foreign")
    sh("setfacl -m u:7:r foreign", NOBODY)
    sh("mkdir d; setfacl -d --set u::rwx,u:7:rwx,g::rx,o::- d")
    sh("umask 077; touch d/f masked; mkdir d/d masked.d; mkfifo d/p masked.p; ln -s f d/l")
    acls_again()


def acls_again():
    same(acl("f"), "user::rw-,user:65534:rw-,group::---,mask::r--,other::---")
    assert nobody_can("cat f")
    same((mode("plain"), os.listxattr("plain")), ("740", []))
    same(mode("foreign"), "755")
    same(mode("masked masked.d masked.p d/f d/d d/p").split(), ["600", "700", "600", "660", "770", "660"])
    same(acl("d/f"), "user::rw-,user:7:rwx,group::r-x,mask::rw-,other::---")
    same(os.getxattr("d/d", "system.posix_acl_default"), os.getxattr("d", "system.posix_acl_default"))
    same(os.listxattr("d/l", follow_symlinks=False), [])


CHANGES = ["echo x >>{}", "truncate -s 1 {}", "fallocate -l 9000 {}", "dd if=/dev/zero of={} bs=4k count=1 oflag=direct conv=notrunc status=none"]


def privileges():
    for i, change in enumerate([*CHANGES, "chown 7 {}"]):
        sh(f"echo old >cap{i}; setcap cap_net_raw+ep cap{i}")
        same(os.listxattr(f"cap{i}"), ["security.capability"])
        sh(change.format(f"cap{i}"))
    for i, change in enumerate(CHANGES):
        sh(f"echo old >root{i}; echo old >user{i}; chmod 6777 root{i} user{i}")
        sh(change.format(f"root{i}"))
        same(sh(change.format(f"user{i}") + f"; stat -c %a user{i}", NOBODY), "777")
    sh("touch given kept; chmod 6755 given; chown 7 given; setcap cap_net_raw+ep kept; chmod 700 kept")
    privileges_again()


def privileges_again():
    same([os.listxattr(f"cap{i}") for i in range(len(CHANGES) + 1)], [[]] * (len(CHANGES) + 1))
    same(set(mode("root*").split()), {"6777"})
    same(set(mode("user*").split()), {"777"})
    same(mode("given"), "755")
    same(os.listxattr("kept"), ["security.capability"])


def holes():
    descriptor = create("f", data(4 * MIB))
    sh("fallocate --punch-hole -o 1M -l 1M f; fallocate --zero-range -o 100 -l 50 f; fallocate --keep-size -o 4M -l 2M f")
    sparse = create("sparse")
    os.ftruncate(sparse, 64 * MIB)
    fails(errno.ENXIO, os.lseek, sparse, 0, os.SEEK_DATA)
    os.pwrite(sparse, data(4096), 32 * MIB)
    same(os.lseek(sparse, 0, os.SEEK_DATA), 32 * MIB)
    same(os.lseek(sparse, 32 * MIB, os.SEEK_HOLE), 32 * MIB + 4096)
    fails(errno.ENXIO, os.lseek, sparse, 64 * MIB, os.SEEK_HOLE)
    os.close(descriptor)
    holes_again()


def holes_again():
    expected = bytearray(data(4 * MIB))
    expected[MIB : 2 * MIB] = bytes(MIB)
    expected[100:150] = bytes(50)
    same(content("f"), expected)
    same(os.stat("f").st_blocks * 512 // MIB, 5)
    descriptor = os.open("f", os.O_RDONLY)
    same(os.lseek(descriptor, 4096, os.SEEK_HOLE), MIB)
    same(os.lseek(descriptor, MIB, os.SEEK_DATA), 2 * MIB)
    same(os.lseek(descriptor, 2 * MIB, os.SEEK_HOLE), 4 * MIB)


def copies():
    source = create("source", data(3 * MIB))
    target = create("target", data(MIB))
    same(os.copy_file_range(source, target, 9 * MIB, 5, 1000), 3 * MIB - 5)
    same(os.copy_file_range(source, target, 10, 0, 0), 10)
    same(os.copy_file_range(source, target, 10, 3 * MIB, 0), 0)
    os.pwrite(source, bytes(MIB), 0)
    os.unlink("source")
    copies_again()


def copies_again():
    same(content("target"), data(3 * MIB)[:10] + data(MIB)[10:1000] + data(3 * MIB)[5:])


def unnamed():
    os.umask(0o027)
    linked, dropped = (os.open(".", os.O_TMPFILE | os.O_RDWR, 0o666) for _ in range(2))
    for descriptor in linked, dropped:
        os.write(descriptor, data(MIB))
        os.setxattr(descriptor, "user.a", b"1")
        same(os.fstat(descriptor).st_nlink, 0)
    os.fsync(dropped)
    same(os.listdir("."), [])
    os.link(str(linked), "f", src_dir_fd=os.open("/proc/self/fd", os.O_RDONLY), follow_symlinks=True)
    os.close(linked)
    os.close(dropped)
    unnamed_again()


def unnamed_again():
    same((os.listdir("."), os.stat("f").st_nlink, mode("f")), (["f"], 1, "640"))
    same((content("f"), os.getxattr("f", "user.a")), (data(MIB), b"1"))


def full():
    """Needs a volume of 4 MiB."""
    reserved = create("reserved")
    sh("fallocate --keep-size -l 1M reserved")
    source = create("source", data(2 * MIB))
    target = create("target")
    fails(errno.ENOSPC, os.copy_file_range, source, target, 2 * MIB, 0, 0)
    assert subprocess.run("cat /dev/zero >filler", shell=True, capture_output=True).returncode != 0
    fails(errno.ENOSPC, os.setxattr, "source", "user.a", b"1")
    same(os.write(reserved, data(4096)), 4096)
    os.fsync(reserved)
    sh("fallocate --punch-hole -l 64K source")
    os.setxattr("source", "user.a", b"1")


def set_user_id():
    """Prints the effective user of a set-user-ID program."""
    if not os.path.exists("id"):
        shutil.copy(shutil.which("id"), "id")
        os.chmod("id", 0o4755)
    print(sh("./id -u", NOBODY))


os.umask(0o022)
globals()[sys.argv[1]]()
