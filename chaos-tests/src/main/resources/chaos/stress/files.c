/* File operations that the roles share. Each one fails the run if a call fails. */
#include "stress.h"

#include <dirent.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/uio.h>

enum { MAX_PIECES = 16 };

const char *path(int mount, const char *format, ...) {
  static char paths[4][PATH_MAX];
  static unsigned next;
  char *result = paths[next++ % 4];
  int length = snprintf(result, PATH_MAX, "%s/%s/%ld/", team.mounts[mount % team.mount_count],
                        team.role->name, team.round);
  if (length >= PATH_MAX) {
    fail("the mount point's path is too long");
  }
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(result + length, PATH_MAX - length, format, arguments);
  va_end(arguments);
  return result;
}

const char *round_directory(int mount) { return path(mount, "%s", ""); }

int open_file(const char *name, int flags) {
  int fd = TRY(open(name, flags, 0644));
  if (fd < 0) {
    fail("open of %s failed: %s", name, strerror(errno));
  }
  return fd;
}

void create_file(const char *name, long size) {
  int fd = open_file(name, O_WRONLY | O_CREAT | O_EXCL);
  if (size > 0) {
    MUST(ftruncate(fd, size));
  }
  MUST(close(fd));
}

void write_at(int fd, const void *bytes, long length, long offset) {
  long written = MUST(pwrite(fd, bytes, length, offset));
  if (written != length) {
    fail("pwrite at %ld wrote %ld of %ld bytes", offset, written, length);
  }
}

long read_at(int fd, void *bytes, long length, long offset) {
  return MUST(pread(fd, bytes, length, offset));
}

long send_at(int fd, void *bytes, long length, long offset) {
  int sink = MUST(memfd_create("sink", 0));
  long sent = 0;
  for (long step = 1; step > 0 && sent < length; sent += step) {
    step = MUST(sendfile(sink, fd, &offset, length - sent));
  }
  long count = read_at(sink, bytes, sent, 0);
  close(sink);
  return count;
}

void write_pieces(int fd, void *bytes, long length) {
  struct iovec pieces[MAX_PIECES];
  int count = 1 + below(MAX_PIECES);
  long start = 0;
  for (int i = 0; i < count; i++) {
    long end = length * (i + 1) / count;
    pieces[i] = (struct iovec){(char *)bytes + start, end - start};
    start = end;
  }
  long written = MUST(writev(fd, pieces, count));
  if (written != length) {
    fail("writev wrote %ld of %ld bytes", written, length);
  }
}

void sync_file(int fd) {
  int64_t start = now_nanos();
  MUST(fsync(fd));
  if (now_nanos() - start > 1000000000L) {
    team.status->slow_syncs++;
  }
}

void sync_directory(const char *name) {
  int fd = open_file(name, O_RDONLY | O_DIRECTORY);
  sync_file(fd);
  MUST(close(fd));
}

void remove_directory(const char *name) {
  struct dirent **entries;
  int count = MUST(scandir(name, &entries, NULL, NULL));
  int directory = open_file(name, O_RDONLY | O_DIRECTORY);
  for (int i = 0; i < count; i++) {
    const char *child = entries[i]->d_name;
    if (child[0] != '.' && entries[i]->d_type == DT_DIR) {
      char below_name[PATH_MAX];
      snprintf(below_name, sizeof below_name, "%s%s/", name, child);
      remove_directory(below_name);
    } else if (child[0] != '.' && TRY(unlinkat(directory, child, 0)) < 0 && errno != ENOENT) {
      /* ENOENT is allowed because a killed process's rename may still take effect. */
      fail("unlink of %s%s failed: %s", name, child, strerror(errno));
    }
    free(entries[i]);
  }
  free(entries);
  MUST(close(directory));
  MUST(rmdir(name));
}

void check_bytes(const char *what, const unsigned char *actual, const unsigned char *expected,
                 long length, long offset) {
  if (memcmp(actual, expected, length) == 0) {
    team.status->checks++;
    return;
  }
  long first = -1, last = -1;
  for (long i = 0; i < length; i++) {
    if (actual[i] != expected[i]) {
      first = first < 0 ? i : first;
      last = i;
    }
  }
  if (first < 0) {
    fail("%s: %ld bytes at %ld were wrong for a moment", what, length, offset);
  }
  fail("%s: bytes %ld to %ld differ; the first is 0x%02x, expected 0x%02x", what, offset + first,
       offset + last, actual[first], expected[first]);
}

pid_t fork_child(void) {
  pid_t parent = getpid();
  pid_t child = require_success(fork(), "fork");
  if (child == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent)) {
    raise(SIGKILL);
  }
  return child;
}
