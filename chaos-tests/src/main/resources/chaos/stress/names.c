/*
 * Member 0 takes one file after another through its life. The other members keep looking at it, so
 * their kernels cache the missing name, the attributes and the listing. What they see must have been
 * true at some moment of their call.
 */
#include "counter.h"

#include <dirent.h>

/* The steps of one file. Each between CREATED and REMOVED sets its time to the step's number. */
enum { MISSING, CREATED, REMOVED = 12, STEPS };
enum { MEMBERS = 3, KEPT_SIZE = 100 };

static struct counter *steps(void) { return team.model; }

static void prepare(void) {
  unsigned char bytes[KEPT_SIZE];
  fill(bytes, 0, KEPT_SIZE, team.round);
  int fd = open_file(path(0, "kept"), O_WRONLY | O_CREAT | O_EXCL);
  write_at(fd, bytes, KEPT_SIZE, 0);
  MUST(close(fd));
}

static void take_step(long number) {
  const char *name = path(below(team.mount_count), "watched-%ld", number / STEPS);
  long step = number % STEPS;
  if (step == CREATED) {
    create_file(name, 0);
  } else if (step == REMOVED) {
    MUST(unlink(name));
  } else if (step != MISSING) {
    struct timespec times[] = {{.tv_sec = step}, {.tv_sec = step}};
    MUST(utimensat(AT_FDCWD, name, times, 0));
  }
}

static void change(void) {
  while (working()) {
    long number = steps()->completed + 1;
    /* A mount caches a missing name after two quiet seconds. Its creation then delays all teams. */
    for (int tenths = number % STEPS == CREATED ? below(40) : 0; tenths > 0 && working(); tenths--) {
      usleep(100000);
    }
    steps()->begun = number;
    take_step(number);
    steps()->completed = number;
    rest(200);
  }
}

/* Checks that the file existed, or did not, at some step from first to last. */
static void check_presence(const char *call, bool exists, long first, long last) {
  CHECK(exists ? first < REMOVED && last >= CREATED : first == MISSING || last >= REMOVED,
        "%s %s the file between its steps %ld and %ld", call, exists ? "finds" : "does not find",
        first, last);
}

static void look_up(int mount) {
  long completed = steps()->completed, file = completed / STEPS, first = completed % STEPS;
  struct stat found;
  bool exists = TRY(stat(path(mount, "watched-%ld", file), &found)) == 0;
  if (!exists && errno != ENOENT) {
    fail("stat failed: %s", strerror(errno));
  }
  long last = steps()->begun - file * STEPS;
  check_presence("stat", exists, first, last);
  if (exists) {
    long step = found.st_mtime < STEPS ? found.st_mtime : CREATED;
    CHECK(step >= first && step <= last, "stat shows the time of step %ld between steps %ld and %ld",
          step, first, last);
  }
}

static DIR *list(int mount, DIR *directory) {
  long completed = steps()->completed, file = completed / STEPS, first = completed % STEPS;
  if (directory && !one_in(4)) {
    rewinddir(directory);
  } else {
    if (directory) {
      MUST(closedir(directory));
    }
    if (!(directory = (DIR *)TRY(opendir(round_directory(mount))))) {
      fail("opendir failed: %s", strerror(errno));
    }
  }
  char name[32];
  snprintf(name, sizeof name, "watched-%ld", file);
  int watched = 0, kept = 0;
  for (struct dirent *entry; (entry = (struct dirent *)TRY((errno = 0, readdir(directory))));) {
    watched += strcmp(entry->d_name, name) == 0;
    kept += strcmp(entry->d_name, "kept") == 0;
  }
  if (errno != 0) {
    fail("readdir failed: %s", strerror(errno));
  }
  check_presence("a listing", watched > 0, first, steps()->begun - file * STEPS);
  CHECK(kept == 1, "a listing has an unchanged file %d times", kept);
  return directory;
}

static void work(int member) {
  if (member == 0) {
    change();
    return;
  }
  DIR *directory = NULL;
  while (working()) {
    look_up(member);
    directory = list(member, directory);
    rest(100);
  }
}

static void verify(bool crashed) {
  unsigned char expected[KEPT_SIZE], actual[KEPT_SIZE + 1];
  fill(expected, 0, KEPT_SIZE, team.round);
  int fd = open_file(path(0, "kept"), O_RDONLY);
  long size = read_at(fd, actual, sizeof actual, 0);
  MUST(close(fd));
  CHECK(size == KEPT_SIZE, "an unchanged file has %ld of %d bytes", size, KEPT_SIZE);
  check_bytes("an unchanged file", actual, expected, KEPT_SIZE, 0);
  for (int mount = 0; mount < team.mount_count && !crashed; mount++) {
    look_up(mount);
  }
}

const struct role names_role = {"names", MEMBERS, sizeof(struct counter), prepare, work, verify};
