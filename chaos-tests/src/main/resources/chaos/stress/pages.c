/*
 * Writers on every mount own one page each of the same file, and read back what they write. Other
 * members keep reading the file, so that the kernel refills pages while they are being written.
 */
#include "counter.h"

enum { WRITERS = 3, READERS = 3, WORDS = PAGE / sizeof(long), BURST = 40 };

static struct counter *counter_of(int writer) { return (struct counter *)team.model + writer; }

static void read_page(int fd, int writer, long *words) {
  long count = read_at(fd, words, PAGE, writer * PAGE);
  CHECK(count == PAGE, "read of page %d returned %ld bytes", writer, count);
}

static void write_burst(int fd, int writer) {
  struct counter *counter = counter_of(writer);
  long words[WORDS];
  for (int i = below(BURST); i >= 0; i--) {
    long value = ++counter->begun;
    for (int word = 0; word < WORDS; word++) {
      words[word] = value;
    }
    write_at(fd, words, PAGE, writer * PAGE);
    counter->completed = value;
    read_page(fd, writer, words);
    CHECK(words[0] == value && words[WORDS - 1] == value,
          "the only writer of a page wrote %ld and read back %ld to %ld", value, words[0],
          words[WORDS - 1]);
  }
  if (one_in(3)) {
    sync_file(fd);
    counter->durable = counter->completed;
  }
}

/* A read that overlaps a write may return any mixture, so it is not judged. */
static void read_burst(int fd, int writer) {
  long words[WORDS];
  for (int i = 0; i < BURST; i++) {
    long value = counter_of(writer)->completed;
    read_page(fd, writer, words);
    if (counter_of(writer)->begun == value) {
      CHECK(words[0] == value, "read %ld after a process on the same mount wrote %ld", words[0],
            value);
    }
    usleep(300);
  }
}

static void prepare(void) { create_file(path(0, "pages"), WRITERS * PAGE); }

static void work(int member) {
  int writer = member % WRITERS;
  int fd = open_file(path(writer, "pages"), O_RDWR);
  while (working()) {
    if (member < WRITERS) {
      write_burst(fd, writer);
    } else {
      read_burst(fd, writer);
    }
    rest(10);
  }
}

static void verify(bool crashed) {
  for (int mount = 0; mount < team.mount_count; mount++) {
    int fd = open_file(path(mount, "pages"), O_RDONLY);
    for (int writer = 0; writer < WRITERS; writer++) {
      long words[WORDS];
      read_page(fd, writer, words);
      check_counter("a page's first word", words[0], counter_of(writer), crashed);
      check_counter("a page's last word", words[WORDS - 1], counter_of(writer), crashed);
    }
    MUST(close(fd));
  }
}

const struct role pages_role = {"pages", WRITERS + READERS, sizeof(struct counter[WRITERS]),
                                prepare, work, verify};
