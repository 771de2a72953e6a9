/*
 * Each member builds, rearranges and removes directories of small files, and now and then moves to
 * another mount. It also looks into the others' trees while they change. On a delegated volume,
 * that makes the mounts gain inodes and recall them from each other.
 *
 * Each step is one atomic change that follows from the seed, so the model is the number of steps.
 */
#include "counter.h"

#include <dirent.h>

enum { MEMBERS = 3, DIRECTORIES = 4, NAMES = 6, SLOTS = DIRECTORIES * NAMES, PHASE_STEPS = 25 };
enum { MAX_SIZE = 20000, FIRST_VERSION = -1 };

struct tree {
  long has_directory[DIRECTORIES];
  long versions[SLOTS]; /* the step that wrote the file; 0 if there is none */
};

/* The first file always stays, so that there is something to verify. */
static const struct tree first_tree = {{true}, {FIRST_VERSION}};

struct step {
  enum { MKDIR, RMDIR, CREATE, UNLINK, RENAME, LINK } kind;
  int slot, target;
};

static unsigned char expected[MAX_SIZE], actual[MAX_SIZE + 1];

static struct counter *counter_of(int member) { return (struct counter *)team.model + member; }

static uint64_t salt_of(int member, long number) {
  return mix(mix(team.seed, team.round), (uint64_t)number * MEMBERS + member);
}

static const char *directory_of(int mount, int member, int slot) {
  return path(mount, "tree-%d/%d", member, slot / NAMES);
}

static const char *file_of(int mount, int member, int slot) {
  return path(mount, "tree-%d/%d/%d", member, slot / NAMES, slot % NAMES);
}

/* Puts a version's content, which starts with its number, into expected. Returns its size. */
static long generate(int member, long version) {
  uint64_t salt = salt_of(member, version);
  long size = sizeof version + salt % (MAX_SIZE - sizeof version);
  fill(expected, 0, size, salt);
  memcpy(expected, &version, sizeof version);
  return size;
}

/* Every third phase removes directories, as rm -rf does. */
static struct step choose_step(const struct tree *tree, int member, long number) {
  for (int slot = SLOTS - 1; number / PHASE_STEPS % 3 == 2 && slot >= NAMES; slot--) {
    if (tree->versions[slot] != 0) {
      return (struct step){UNLINK, slot, 0};
    } else if (slot % NAMES == 0 && tree->has_directory[slot / NAMES]) {
      return (struct step){RMDIR, slot, 0};
    }
  }
  uint64_t salt = salt_of(member, number);
  struct step step = {RENAME, 1 + (salt >> 8) % (SLOTS - 1), 1 + (salt >> 32) % (SLOTS - 1)};
  long version = tree->versions[step.slot], replaced = tree->versions[step.target];
  if (!tree->has_directory[step.slot / NAMES]) {
    step.kind = MKDIR;
  } else if (version == 0 || salt % 4 == 0) {
    step.kind = CREATE;
  } else if (!tree->has_directory[step.target / NAMES] || version == replaced) {
    step.kind = UNLINK;
  } else if (replaced == 0 && salt % 4 == 1) {
    step.kind = LINK;
  }
  return step;
}

static void apply_step(struct tree *tree, struct step step, long number) {
  if (step.kind == MKDIR || step.kind == RMDIR) {
    tree->has_directory[step.slot / NAMES] = step.kind == MKDIR;
  }
  if (step.kind == RENAME || step.kind == LINK) {
    tree->versions[step.target] = tree->versions[step.slot];
  }
  if (step.kind != LINK) {
    tree->versions[step.slot] = step.kind == CREATE ? number : 0;
  }
}

static void publish(int mount, int member, int slot, long version) {
  const char *temporary = path(mount, "tree-%d/%d/tmp", member, slot / NAMES);
  int fd = open_file(temporary, O_WRONLY | O_CREAT | O_EXCL);
  write_pieces(fd, expected, generate(member, version));
  MUST(close(fd));
  MUST(rename(temporary, file_of(mount, member, slot)));
}

static void perform(int mount, int member, struct step step, long number) {
  const char *file = file_of(mount, member, step.slot);
  switch (step.kind) {
    case MKDIR:
      MUST(mkdir(directory_of(mount, member, step.slot), 0755));
      break;
    case RMDIR:
      MUST(rmdir(directory_of(mount, member, step.slot)));
      break;
    case CREATE:
      publish(mount, member, step.slot, number);
      break;
    case UNLINK:
      MUST(unlink(file));
      break;
    case RENAME:
      MUST(rename(file, file_of(mount, member, step.target)));
      break;
    case LINK:
      MUST(link(file, file_of(mount, member, step.target)));
      break;
  }
}

/* Checks that a file is complete, and returns its version; 0 if it does not exist. */
static long read_version(int mount, int member, int slot) {
  const char *name = file_of(mount, member, slot);
  int fd = TRY(open(name, O_RDONLY));
  if (fd < 0) {
    CHECK(errno == ENOENT, "open of %s failed: %s", name, strerror(errno));
    return 0;
  }
  long size = read_at(fd, actual, sizeof actual, 0), version;
  MUST(close(fd));
  memcpy(&version, actual, sizeof version);
  CHECK(size == generate(member, version), "%s was renamed into place, but has %ld bytes", name,
        size);
  check_bytes(name, actual, expected, size, 0);
  return version;
}

static int is_numbered(const struct dirent *entry) {
  return entry->d_name[0] >= '0' && entry->d_name[0] <= '9';
}

/* Returns whether each directory lists as many files as can be opened. */
static bool read_tree(int mount, int member, struct tree *tree) {
  bool agrees = true;
  for (int first = 0; first < SLOTS; first += NAMES) {
    struct dirent **entries = NULL;
    int listed = TRY(scandir(directory_of(mount, member, first), &entries, is_numbered, NULL));
    CHECK(listed >= 0 || errno == ENOENT, "scandir failed: %s", strerror(errno));
    tree->has_directory[first / NAMES] = listed >= 0;
    for (int i = 0; i < listed; i++) {
      free(entries[i]);
    }
    free(entries);
    int opened = 0;
    for (int slot = first; slot < first + NAMES; slot++) {
      tree->versions[slot] = read_version(mount, member, slot);
      opened += tree->versions[slot] != 0;
    }
    agrees &= opened == MAX(listed, 0);
  }
  return agrees;
}

static void check_tree(int mount, int member, const struct tree *tree) {
  struct tree found;
  bool agrees = read_tree(mount, member, &found);
  for (int slot = 0; slot < SLOTS; slot++) {
    CHECK(found.versions[slot] == tree->versions[slot], "%s holds version %ld, expected %ld",
          file_of(mount, member, slot), found.versions[slot], tree->versions[slot]);
  }
  CHECK(agrees && memcmp(&found, tree, sizeof found) == 0, "a listing on mount %d is wrong", mount);
}

static void prepare(void) {
  for (int member = 0; member < MEMBERS; member++) {
    MUST(mkdir(path(member, "tree-%d", member), 0755));
    MUST(mkdir(directory_of(member, member, 0), 0755));
    publish(member, member, 0, FIRST_VERSION);
    sync_directory(directory_of(member, member, 0));
  }
}

static void work(int member) {
  struct counter *counter = counter_of(member);
  struct tree tree = first_tree;
  int mount = member;
  while (working()) {
    long number = ++counter->begun;
    struct step step = choose_step(&tree, member, number);
    perform(mount, member, step, number);
    apply_step(&tree, step, number);
    counter->completed = number;
    if (team.is_strict) {
      counter->durable = number;
    } else if (one_in(15)) {
      sync_directory(path(mount, "tree-%d", member));
      counter->durable = number;
    }
    if (one_in(10)) {
      read_version(mount, below(MEMBERS), below(SLOTS));
    } else if (one_in(30)) {
      mount = below(team.mount_count);
      check_tree(mount, member, &tree);
    }
    rest(10);
  }
}

/* The steps that took effect must be a prefix of those that were made. */
static void verify(bool crashed) {
  for (int member = 0; member < MEMBERS; member++) {
    struct tree tree = first_tree, found, again;
    /* A killed process's last step may take effect during one of the first two readings. */
    read_tree(member + 1, member, &found);
    read_tree(member + 1, member, &again);
    if (memcmp(&found, &again, sizeof found) != 0) {
      read_tree(member + 1, member, &found);
    }
    long low = required(counter_of(member), crashed), high = counter_of(member)->begun;
    for (long done = 0; done < low || memcmp(&found, &tree, sizeof tree) != 0; done++) {
      if (done == high) {
        fail("%stree-%d is not as it was after any of its steps %ld to %ld",
             crashed ? "after a crash " : "", member, low, high);
      }
      apply_step(&tree, choose_step(&tree, member, done + 1), done + 1);
    }
  }
}

const struct role trees_role = {"trees", MEMBERS, sizeof(struct counter[MEMBERS]),
                                prepare, work, verify};
