/*
 * Logs that are appended to and followed. In "append", writers on every mount share one log. In
 * "tail", each writer has its own, and there are more of them than a mount has request threads.
 *
 * A record consists of cells that name it, so a reader can tell where one is torn.
 */
#include "counter.h"

enum { APPEND_WRITERS = 4, APPEND_FOLLOWERS = 2, TAIL_LOGS = 48, MAX_CELLS = 8192 };

/* The kernel's drop of a page waits for reads, and those wait through an outage. */
#define MAX_ZEROS_NANOS (60 * 1000000000L)

struct cell {
  uint32_t writer, record, index, count;
};

struct reader {
  int log;
  bool crashed;
  bool may_see_zeros;
  int64_t zeros_since_nanos; /* 0 unless the cell at the offset was last read as zeros */
  long offset;
  struct cell previous;
  long last_record[TAIL_LOGS];
};

static struct cell cells[MAX_CELLS];

static bool is_tail(void) { return team.role == &tail_role; }
static int writer_count(void) { return is_tail() ? TAIL_LOGS : APPEND_WRITERS; }
static int log_count(void) { return is_tail() ? TAIL_LOGS : 1; }
static struct counter *counter_of(int writer) { return (struct counter *)team.model + writer; }

/* A write that a kill or a crash interrupts may be short, except on a shared volume. */
static void check_record_is_whole(const struct reader *reader) {
  struct cell last = reader->previous;
  if (last.count != 0 && last.index + 1 != last.count) {
    CHECK(!team.is_shared && last.record > required(counter_of(last.writer), reader->crashed),
          "log-%d: record %u of writer %u is torn at offset %ld, after %u of %u cells", reader->log,
          last.record, last.writer, reader->offset, last.index + 1, last.count);
  }
}

static void accept_cell(struct reader *reader, struct cell cell) {
  struct cell next = reader->previous;
  next.index++;
  if (next.index >= next.count || memcmp(&cell, &next, sizeof cell) != 0) {
    check_record_is_whole(reader);
    CHECK(cell.index == 0 && cell.count != 0 && cell.writer < (uint32_t)writer_count() &&
              (int)cell.writer % log_count() == reader->log,
          "log-%d: no record starts at offset %ld, which holds (%u, %u, %u, %u)", reader->log,
          reader->offset, cell.writer, cell.record, cell.index, cell.count);
    long expected = ++reader->last_record[cell.writer];
    CHECK(cell.record == expected, "log-%d: offset %ld holds record %u of writer %u, expected %ld",
          reader->log, reader->offset, cell.record, cell.writer, expected);
  }
  reader->previous = cell;
  reader->offset += sizeof cell;
}

/*
 * On a shared volume, a read without a lock can return zeros at the end of a growing file. The
 * record must then appear in their place.
 */
static bool must_read_again(struct reader *reader, struct cell cell) {
  if (!reader->may_see_zeros || memcmp(&cell, &(struct cell){0}, sizeof cell) != 0) {
    reader->zeros_since_nanos = 0;
    return false;
  }
  if (reader->zeros_since_nanos == 0) {
    reader->zeros_since_nanos = now_nanos();
  } else if (now_nanos() - reader->zeros_since_nanos > MAX_ZEROS_NANOS) {
    fail("log-%d: offset %ld has read as zeros for a minute", reader->log, reader->offset);
  }
  return true;
}

/* Returns whether there was anything new. */
static bool read_on(struct reader *reader, int fd, bool uses_sendfile) {
  long length = (uses_sendfile ? send_at : read_at)(fd, cells, sizeof cells, reader->offset);
  long count = length / sizeof *cells;
  for (long i = 0; i < count; i++) {
    if (must_read_again(reader, cells[i])) {
      return i > 0;
    }
    accept_cell(reader, cells[i]);
  }
  return count > 0;
}

static void append_records(int writer) {
  struct counter *counter = counter_of(writer);
  int fd = open_file(path(writer, "log-%d", writer % log_count()), O_WRONLY | O_APPEND);
  while (working()) {
    uint32_t count = 1 + below(!is_tail() && one_in(8) ? MAX_CELLS : 300);
    uint32_t record = ++counter->begun;
    for (uint32_t i = 0; i < count; i++) {
      cells[i] = (struct cell){writer, record, i, count};
    }
    write_pieces(fd, cells, count * sizeof *cells);
    counter->completed = record;
    if (team.is_strict) {
      counter->durable = record;
    } else if (one_in(20)) {
      sync_file(fd);
      counter->durable = record;
    }
    rest(30);
  }
}

static void follow(int follower) {
  struct reader reader = {.log = follower % log_count(), .may_see_zeros = team.is_shared};
  int fd = open_file(path(follower, "log-%d", reader.log), O_RDONLY);
  while (working() || reader.zeros_since_nanos != 0) {
    if (!read_on(&reader, fd, one_in(4))) {
      rest(20);
    }
  }
}

static void prepare(void) {
  for (int log = 0; log < log_count(); log++) {
    create_file(path(0, "log-%d", log), 0);
  }
}

static void work(int member) {
  if (member < writer_count()) {
    append_records(member);
  } else {
    follow(member - writer_count());
  }
}

static void verify(bool crashed) {
  for (int mount = 0; mount < team.mount_count; mount++) {
    for (int log = 0; log < log_count(); log++) {
      struct reader reader = {.log = log, .crashed = crashed};
      int fd = open_file(path(mount, "log-%d", log), O_RDONLY);
      while (read_on(&reader, fd, false)) {
      }
      MUST(close(fd));
      check_record_is_whole(&reader);
      for (int writer = log; writer < writer_count(); writer += log_count()) {
        check_counter("a writer's last record", reader.last_record[writer], counter_of(writer),
                      crashed);
      }
    }
  }
}

const struct role append_role = {"append", APPEND_WRITERS + APPEND_FOLLOWERS,
                                 sizeof(struct counter[APPEND_WRITERS]), prepare, work, verify};
const struct role tail_role = {"tail", 2 * TAIL_LOGS, sizeof(struct counter[TAIL_LOGS]),
                               prepare, work, verify};
