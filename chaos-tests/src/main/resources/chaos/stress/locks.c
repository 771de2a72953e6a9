/*
 * Members on every mount take turns under a lock: flock, a POSIX lock or an OFD lock, by round. The
 * holder raises a counter and extends a journal, through descriptors that it opened before. The
 * lock is on the journal in odd rounds, and on a file of its own in even ones.
 */
#include "counter.h"

#include <sys/file.h>

enum { MEMBERS = 4, ENTRY_SIZE = 8 };
/* A shared mount waits this long for the kernel to report the last close of an flock. */
#define CLOSING_NANOS 500000000L
enum lock_kind { FLOCK, POSIX_LOCK, OFD_LOCK, LOCK_KINDS };

struct model {
  _Atomic long turns;
  struct counter counter, entries;
};

static enum lock_kind lock_kind(void) { return (team.round - 1) % LOCK_KINDS; }

static bool locks_journal(void) { return team.round % 2 == 1; }

static const char *lock_path(int mount) {
  return path(mount, locks_journal() ? "journal" : "lock");
}

static long set_lock(int fd, short type, bool waits) {
  struct flock range = {.l_type = type, .l_whence = SEEK_SET, .l_start = 10, .l_len = 100};
  switch (lock_kind()) {
    case FLOCK:
      return TRY(flock(fd, (type == F_UNLCK ? LOCK_UN : LOCK_EX) | (waits ? 0 : LOCK_NB)));
    case POSIX_LOCK:
      return TRY(fcntl(fd, waits ? F_SETLKW : F_SETLK, &range));
    default:
      return TRY(fcntl(fd, waits ? F_OFD_SETLKW : F_OFD_SETLK, &range));
  }
}

static int open_locked(const char *name) {
  int fd = open_file(name, O_RDWR);
  require_success(set_lock(fd, F_WRLCK, true), "locking");
  return fd;
}

static long read_counter(int fd) {
  long value = 0;
  long count = read_at(fd, &value, sizeof value, 0);
  CHECK(count == sizeof value, "the counter has %ld bytes", count);
  return value;
}

static void raise_counter(struct counter *counter, int fd) {
  long value = read_counter(fd);
  check_counter("the counter under the lock", value, counter, false);
  counter->begun = ++value;
  write_at(fd, &value, sizeof value, 0);
  counter->completed = value;
  if (one_in(10)) {
    sync_file(fd);
    counter->durable = value;
  }
}

/* On a shared volume, sendfile and an append's offset need fstat unless the file is locked. */
static void fetch_size(int fd) {
  struct stat status;
  if (team.is_shared && !locks_journal()) {
    MUST(fstat(fd, &status));
  }
}

static void extend_journal(struct counter *entries, int read_fd, int append_fd) {
  long tail[2], known = entries->completed;
  if (known > 0 && one_in(2)) {
    bool sends = one_in(2);
    if (sends) {
      fetch_size(read_fd);
    }
    long count = (sends ? send_at : read_at)(read_fd, tail, sizeof tail, (known - 1) * ENTRY_SIZE);
    CHECK(count >= ENTRY_SIZE, "%s under the lock does not find entry %ld of the journal",
          sends ? "sendfile" : "read", known);
  }
  fetch_size(append_fd);
  long turn = ++entries->begun;
  write_pieces(append_fd, &turn, ENTRY_SIZE);
  long position = MUST(lseek(append_fd, 0, SEEK_CUR)) / ENTRY_SIZE;
  CHECK(position > known && position <= turn,
        "an append under the lock ended at entry %ld, expected %ld to %ld", position, known + 1,
        turn);
  entries->completed = position;
  if (team.is_strict) {
    entries->durable = position;
  }
}

/*
 * Nobody else uses this file, so its lock is free as soon as close has returned. On a shared
 * volume an OFD lock may end a moment later. So may an flock if close itself was slow: the process
 * may have been off the CPU between the kernel's two reports of it.
 */
static void check_close_unlocks(int member) {
  int other = open_file(path(member + 1, "private-%d", member), O_RDWR);
  int holder = open_locked(path(member, "private-%d", member));
  if (lock_kind() != POSIX_LOCK) {
    CHECK(set_lock(other, F_WRLCK, false) < 0 && errno == EAGAIN, "a held lock was granted again");
  }
  int64_t start = now_nanos();
  MUST(close(holder));
  bool was_slow = now_nanos() - start >= CLOSING_NANOS;
  long result = set_lock(other, F_WRLCK, false);
  bool may_be_late = lock_kind() == OFD_LOCK || (lock_kind() == FLOCK && was_slow);
  if (result < 0 && errno == EAGAIN && team.is_shared && may_be_late) {
    result = set_lock(other, F_WRLCK, true);
  }
  CHECK(result == 0, "a lock is not free after its holder's close: %s", strerror(errno));
  require_success(set_lock(other, F_UNLCK, false), "unlocking");
  MUST(close(other));
}

static void prepare(void) {
  create_file(path(0, "lock"), 0);
  create_file(path(0, "counter"), sizeof(long));
  create_file(path(0, "journal"), 0);
  for (int member = 0; member < MEMBERS; member++) {
    create_file(path(0, "private-%d", member), 0);
  }
}

static void work(int member) {
  struct model *model = team.model;
  int counter_fd = open_file(path(member, "counter"), O_RDWR);
  int read_fd = open_file(path(member, "journal"), O_RDONLY);
  int append_fd = open_file(path(member, "journal"), O_WRONLY | O_APPEND);
  while (working()) {
    if (one_in(2)) {
      check_close_unlocks(member);
    }
    int lock = open_locked(lock_path(member));
    long turn = ++model->turns;
    raise_counter(&model->counter, counter_fd);
    extend_journal(&model->entries, read_fd, append_fd);
    rest(3);
    CHECK(model->turns == turn, "two processes held the lock at once");
    if (one_in(2)) {
      require_success(set_lock(lock, F_UNLCK, false), "unlocking");
    }
    MUST(close(lock));
    rest(30);
  }
}

/* Taking the lock also checks that it has ended with its holder or its mount. */
static void verify(bool crashed) {
  struct model *model = team.model;
  for (int mount = 0; mount < team.mount_count; mount++) {
    int lock = open_locked(lock_path(mount));
    int fd = open_file(path(mount, "counter"), O_RDONLY);
    check_counter("the counter", read_counter(fd), &model->counter, crashed);
    struct stat journal;
    MUST(stat(path(mount, "journal"), &journal));
    check_counter("the journal's length", journal.st_size / ENTRY_SIZE, &model->entries, crashed);
    MUST(close(fd));
    MUST(close(lock));
  }
}

const struct role locks_role = {"locks", MEMBERS, sizeof(struct model), prepare, work, verify};
