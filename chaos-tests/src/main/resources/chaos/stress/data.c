/*
 * Each member changes and reads a file of its own in every way, and compares it with an image in
 * memory. On a shared volume it closes the file now and then, and goes on at another mount.
 */
#include "history.h"

enum { MEMBERS = 6 };

static struct history *history;
static struct image image;
static _Alignas(PAGE) unsigned char buffer[MAX_FILE_SIZE + PAGE];
static int fd, direct_fd, append_fd;
static unsigned char *mapping;

static void explain(void) { print_last_changes(history); }

static void select_member(int member) {
  history = (struct history *)team.model + member;
  explain_failure = explain;
}

static void open_all(int member) {
  const char *name = path(history->mount, "file-%d", member);
  fd = open_file(name, O_RDWR);
  direct_fd = open_file(name, O_RDWR | O_DIRECT);
  append_fd = open_file(name, O_WRONLY | O_APPEND);
  mapping = (void *)MUST(mmap(NULL, MAX_FILE_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0));
}

static void reopen(int member) {
  MUST(munmap(mapping, MAX_FILE_SIZE));
  MUST(close(append_fd));
  MUST(close(direct_fd));
  MUST(close(fd));
  if (team.is_strict) {
    history->durable = history->completed;
  }
  history->mount = below(team.mount_count);
  open_all(member);
}

/* Most ranges are small. Some exceed 256 KiB, from where data is stored and copied differently. */
static long some_length(void) {
  return 1 + below(one_in(10) ? 600 * KIB : one_in(2) ? 20000 : 300);
}

/* The result has a length of 0 or less if the file has no room for it. */
static struct change choose_change(void) {
  /* The kinds from DIRECT on may wait for the cluster, so they are rarer. */
  enum kind kind = below(one_in(2) ? KINDS : DIRECT);
  struct change change = {kind, below(MAX_FILE_SIZE), some_length(), below(INT32_MAX)};
  long limit = MAX_FILE_SIZE;
  if (change.kind == DIRECT) {
    change.offset -= change.offset % PAGE;
    change.length += PAGE - change.length % PAGE;
  } else if (change.kind == APPEND) {
    change.offset = image.size;
  } else if (change.kind == STORE) {
    change.offset %= image.size + 1;
    limit = image.size;
  } else if (change.kind == COPY) {
    change.source %= image.size + 1;
    change.length = MIN(change.length, image.size - change.source);
    change.length = MIN(change.length, labs(change.offset - change.source));
  }
  change.length = MIN(change.length, limit - change.offset);
  return change;
}

static void copy_range(long source, long target, long length) {
  while (length > 0) {
    long copied = MUST(copy_file_range(fd, &source, fd, &target, length, 0));
    CHECK(copied > 0, "copy_file_range found the end of the file at %ld", source);
    length -= copied;
  }
}

static void perform(const struct change *change) {
  long offset = change->offset, length = change->length;
  fill(buffer, offset, length, change->source);
  switch (change->kind) {
    case WRITEV:
      MUST(lseek(fd, offset, SEEK_SET));
      write_pieces(fd, buffer, length);
      break;
    case DIRECT:
      write_at(direct_fd, buffer, length, offset);
      break;
    case STORE:
      TRY(memcpy(mapping + offset, buffer, length));
      break;
    case APPEND:
      write_pieces(append_fd, buffer, length);
      break;
    case TRUNCATE:
      MUST(ftruncate(fd, offset));
      break;
    case PUNCH:
      MUST(fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, length));
      break;
    case ZERO:
      MUST(fallocate(fd, FALLOC_FL_ZERO_RANGE, offset, length));
      break;
    case ALLOCATE:
      MUST(fallocate(fd, 0, offset, length));
      break;
    case COPY:
      copy_range(change->source, offset, length);
      break;
    default:
      write_at(fd, buffer, length, offset);
  }
}

static void change_file(void) {
  struct change change = choose_change();
  if (change.length <= 0) {
    return;
  }
  history->changes[history->begun] = change;
  history->begun++;
  perform(&change);
  history->completed++;
  apply_change(&image, &change);
  if (team.is_strict && (change.kind == APPEND || change.kind == DIRECT) &&
      !has_pending_store(history)) {
    history->durable = history->completed;
  }
}

/* Half of the reads cover the latest change. */
static void check_read(void) {
  long offset = below(image.size + 1), length = some_length();
  if (history->completed > 0 && one_in(2)) {
    offset = MIN(image.size, history->changes[history->completed - 1].offset);
  }
  static const char *ways[] = {"read", "sendfile", "direct read", "mapped read"};
  long way = below(4), count;
  if (way == 0) {
    count = read_at(fd, buffer, length, offset);
  } else if (way == 1) {
    count = send_at(fd, buffer, length, offset);
  } else if (way == 2) {
    offset -= offset % PAGE;
    length += PAGE - length % PAGE;
    count = read_at(direct_fd, buffer, length, offset);
  } else {
    count = MIN(length, image.size - offset);
    TRY(memcpy(buffer, mapping + offset, count));
  }
  CHECK(count == MIN(length, image.size - offset),
        "%s of %ld bytes at %ld returned %ld; the file has %ld", ways[way], length, offset, count,
        image.size);
  check_bytes(ways[way], buffer, image.bytes + offset, count, offset);
}

/* A file system may report a hole as data, but never data as a hole. */
static void check_holes(void) {
  static const unsigned char zeros[MAX_FILE_SIZE];
  for (long hole = 0; hole < image.size;) {
    long data = TRY(lseek(fd, hole, SEEK_DATA));
    if (data < 0 && errno == ENXIO) {
      data = image.size;
    }
    require_success(data, "lseek(fd, hole, SEEK_DATA)");
    CHECK(data >= hole && data <= image.size, "SEEK_DATA from %ld returned %ld", hole, data);
    check_bytes("a hole that SEEK_DATA skipped", zeros, image.bytes + hole, data - hole, hole);
    if (data == image.size) {
      return;
    }
    hole = MUST(lseek(fd, data, SEEK_HOLE));
    CHECK(hole > data && hole <= image.size, "SEEK_HOLE from %ld returned %ld", data, hole);
  }
}

static void check_size(void) {
  struct stat status;
  MUST(fstat(fd, &status));
  CHECK(status.st_size == image.size, "fstat reports %ld bytes, expected %ld", status.st_size,
        image.size);
}

static void prepare(void) {
  for (int member = 0; member < MEMBERS; member++) {
    create_file(path(0, "file-%d", member), 0);
  }
}

static void work(int member) {
  select_member(member);
  open_all(member);
  while (working() && history->begun < MAX_CHANGES) {
    long choice = below(100);
    if (choice < 45) {
      change_file();
    } else if (choice < 83) {
      check_read();
    } else if (choice < 89) {
      check_holes();
    } else if (choice < 94) {
      check_size();
    } else if (choice < 97) {
      sync_file(fd);
      history->durable = history->completed;
    } else {
      reopen(member);
    }
    rest(10);
  }
}

static void verify(bool crashed) {
  for (int member = 0; member < MEMBERS; member++) {
    select_member(member);
    fd = open_file(path(history->mount, "file-%d", member), O_RDONLY);
    image.size = read_at(fd, buffer, sizeof buffer, 0);
    CHECK(image.size <= MAX_FILE_SIZE, "file-%d is longer than it ever was", member);
    memcpy(image.bytes, buffer, image.size);
    MUST(close(fd));
    verify_history(history, &image, crashed);
  }
  explain_failure = NULL;
}

const struct role data_role = {"data", MEMBERS, sizeof(struct history[MEMBERS]),
                               prepare, work, verify};
