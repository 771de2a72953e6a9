/* A preloaded library that makes a correct file system show the fault that FAULT names. */
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static int is_fault(const char *name) { return strcmp(getenv("FAULT"), name) == 0; }

ssize_t pwrite(int fd, const void *bytes, size_t length, off_t offset) {
  return is_fault("lost-write") ? (ssize_t)length : syscall(SYS_pwrite64, fd, bytes, length, offset);
}

ssize_t writev(int fd, const struct iovec *pieces, int count) {
  int dropped = is_fault("torn-writev") && count > 1;
  ssize_t written = syscall(SYS_writev, fd, pieces, count - dropped);
  return dropped ? written + (ssize_t)pieces[count - 1].iov_len : written;
}

off_t lseek(int fd, off_t offset, int whence) {
  if (is_fault("false-hole") && whence == SEEK_DATA) {
    errno = ENXIO;
    return -1;
  }
  return syscall(SYS_lseek, fd, offset, whence);
}

int flock(int fd, int operation) {
  return is_fault("no-flock") ? 0 : syscall(SYS_flock, fd, operation);
}

int stat(const char *name, struct stat *found) {
  if (is_fault("stale-name") && strstr(name, "watched-")) {
    errno = ENOENT;
    return -1;
  }
  int result = fstatat(AT_FDCWD, name, found, 0);
  if (is_fault("stale-time") && result == 0 && found->st_mtime == 3) {
    found->st_mtime = 2;
  }
  return result;
}

void rewinddir(DIR *directory) {
  if (!is_fault("stale-listing")) {
    ((void (*)(DIR *))dlsym(RTLD_NEXT, "rewinddir"))(directory);
  }
}

int fsync(int fd) {
  while (is_fault("stuck-fsync")) {
    pause();
  }
  return syscall(SYS_fsync, fd);
}
