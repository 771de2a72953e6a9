/*
 * Each member does "program > tmp && mv tmp name && sync ." in a loop. The program usually exits
 * without closing its file. Odd versions get a new name, and even ones replace the member's
 * "current" file, which the other members read meanwhile.
 */
#include "counter.h"

#define MAX_SIZE (6144 * KIB)
#define CHUNK (192 * KIB)
enum { MEMBERS = 2 };

static unsigned char expected[MAX_SIZE], actual[MAX_SIZE + 1];

static struct counter *counter_of(int member) { return (struct counter *)team.model + member; }

static const char *name_of(int mount, int member, long version) {
  return version % 2 ? path(mount, "new-%d-%ld", member, version)
                     : path(mount, "current-%d", member);
}

/* Puts a version's content, which starts with its number, into expected. Returns its size. */
static long generate(int member, long version) {
  uint64_t salt = mix(mix(team.seed, team.round), version * MEMBERS + member);
  long size = sizeof version + (salt >> 8) % (salt % 4 ? 400 * KIB : MAX_SIZE - sizeof version);
  fill(expected, 0, size, salt);
  memcpy(expected, &version, sizeof version);
  return size;
}

static void write_version(const char *name, int member, long version, uint64_t way) {
  long size = generate(member, version);
  bool maps = way % 4 == 0;
  int flags = maps ? O_RDWR : O_WRONLY | (way & 4 ? O_APPEND : 0);
  int fd = open_file(name, O_CREAT | O_EXCL | flags);
  if (maps) {
    MUST(ftruncate(fd, size));
    void *mapping = (void *)MUST(mmap(NULL, size, PROT_WRITE, MAP_SHARED, fd, 0));
    TRY(memcpy(mapping, expected, size));
    MUST(munmap(mapping, size));
  } else {
    for (long offset = 0; offset < size; offset += CHUNK) {
      write_pieces(fd, expected + offset, MIN(CHUNK, size - offset));
    }
  }
  if (way / 8 % 4 == 0) {
    MUST(close(fd));
  }
}

static void run_program(const char *output, int member, long version) {
  uint64_t way = below(32);
  pid_t child = fork_child();
  if (child == 0) {
    write_version(output, member, version, way);
    begin_call("exit");
    _exit(0);
  }
  int status;
  require_success(end_call(waitpid(child, &status, 0)), "waitpid");
  if (WIFSIGNALED(status)) {
    fail("the writer of version %ld ended with %s", version, strsignal(WTERMSIG(status)));
  } else if (WEXITSTATUS(status) != 0) {
    _exit(WEXITSTATUS(status));
  }
}

/* Checks that a published file is complete, and returns its version. */
static long read_version(const char *name, int member) {
  int fd = open_file(name, O_RDONLY);
  long size = read_at(fd, actual, sizeof actual, 0), version;
  MUST(close(fd));
  CHECK(size >= (long)sizeof version, "%s was renamed into place, but has %ld bytes", name, size);
  memcpy(&version, actual, sizeof version);
  long expected_size = generate(member, version);
  CHECK(size == expected_size, "%s was renamed into place, but has %ld of %ld bytes", name, size,
        expected_size);
  check_bytes(name, actual, expected, size, 0);
  return version;
}

static void check_current(int mount, int member, long published) {
  long version = read_version(name_of(mount, member, 0), member);
  CHECK(version >= published - published % 2,
        "current-%d holds version %ld, although %ld was published", member, version, published);
}

static void prepare(void) {
  for (int member = 0; member < MEMBERS; member++) {
    int fd = open_file(name_of(0, member, 0), O_WRONLY | O_CREAT | O_EXCL);
    write_at(fd, expected, generate(member, 0), 0);
    MUST(close(fd));
  }
}

static void work(int member) {
  struct counter *counter = counter_of(member);
  while (working()) {
    long version = counter->completed + 1;
    const char *temporary = path(member, "tmp-%d", member);
    run_program(temporary, member, version);
    counter->begun = version;
    MUST(rename(temporary, name_of(member, member, version)));
    counter->completed = version;
    if (team.is_strict) {
      counter->durable = version;
    } else if (!one_in(4)) {
      sync_directory(round_directory(member));
      counter->durable = version;
    }
    long found = read_version(name_of(member + 1, member, version), member);
    CHECK(found == version, "found version %ld after version %ld was renamed into place", found,
          version);
    int other = below(MEMBERS);
    check_current(member, other, counter_of(other)->completed);
    rest(100);
  }
}

/* The renames that took effect must be a prefix of those that were made. */
static void verify(bool crashed) {
  for (int member = 0; member < MEMBERS; member++) {
    long current = read_version(name_of(0, member, 0), member), newest = -1;
    for (long version = 1; version <= counter_of(member)->begun; version += 2) {
      const char *name = name_of(0, member, version);
      if (TRY(access(name, F_OK)) == 0) {
        CHECK(version == newest + 2, "%s exists, but version %ld is lost", name, newest + 2);
        newest = read_version(name, member);
        CHECK(newest == version, "%s holds version %ld", name, newest);
      }
    }
    CHECK(labs(current - newest) == 1, "current-%d holds version %ld, but the newest name has %ld",
          member, current, newest);
    check_counter("the last published version", MAX(current, newest), counter_of(member), crashed);
  }
}

const struct role publish_role = {"publish", MEMBERS, sizeof(struct counter[MEMBERS]),
                                  prepare, work, verify};
