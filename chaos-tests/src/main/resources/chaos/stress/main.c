/*
 * Runs a team's rounds: stress ROLE SEED STATE_DIRECTORY CRASHES exclusive|shared|delegated MOUNT...
 *
 * This process never touches a mount, so it can always kill and collect the others. It exits when
 * the harness says stop, when a mount has ended, or at the first violation.
 */
#include "stress.h"

#include <limits.h>
#include <signal.h>
#include <sys/prctl.h>

/* The model file. */
struct saved {
  int64_t last_round;
  _Atomic int64_t unverified_round; /* 0 if there is none */
  int64_t crashes;                  /* when that round began */
  int64_t model[];
};

struct team team;
static struct saved *saved;
static pid_t members[CALL_SLOTS];
static int exit_code;

static void *map_file(const char *directory, const char *name, size_t size) {
  char file[PATH_MAX];
  snprintf(file, sizeof file, "%s/%s", directory, name);
  int fd = open(file, O_RDWR | O_CREAT, 0644);
  void *mapped = fd < 0 || ftruncate(fd, size) < 0
                     ? MAP_FAILED
                     : mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (mapped == MAP_FAILED) {
    perror(file);
    exit(EXIT_USAGE);
  }
  close(fd);
  return mapped;
}

static bool must_end(void) {
  return team.status->stop || !working() || mount_has_ended() || exit_code != 0;
}

static void sleep_unless_ending(long millis) {
  for (; millis > 0 && !must_end(); millis -= 20) {
    usleep(20000);
  }
}

/* Waits for all children, and for the children of killed members. */
static void collect(bool were_killed) {
  int status;
  while (wait(&status) > 0) {
    if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_VIOLATION) {
      exit_code = EXIT_VIOLATION;
    } else if (WIFSIGNALED(status) && !(were_killed && WTERMSIG(status) == SIGKILL) &&
               !mount_has_ended()) {
      printf("round %ld: a process ended with %s\n", team.round, strsignal(WTERMSIG(status)));
      fflush(stdout);
      exit_code = EXIT_VIOLATION;
    }
  }
  for (int i = 0; i < CALL_SLOTS; i++) {
    team.status->calls[i].since_nanos = 0;
  }
  if (exit_code == 0 && mount_has_ended()) {
    exit_code = EXIT_MOUNT_ENDED;
  }
}

static void verify_round(void) {
  team.round = saved->unverified_round;
  bool crashed = saved->crashes != team.crashes;
  team.role->verify(crashed);
  saved->unverified_round = 0;
  team.status->rounds_verified++;
  team.status->crashes_verified += crashed;
  remove_directory(round_directory(0));
}

/* Verifies the previous round and, unless the run is over, prepares the next. */
static void change_round(bool is_last) {
  char directory[PATH_MAX];
  snprintf(directory, sizeof directory, "%s/%s", team.mounts[0], team.role->name);
  if (TRY(mkdir(directory, 0755)) < 0 && errno != EEXIST) {
    fail("mkdir of %s failed: %s", directory, strerror(errno));
  }
  /* This change waits until a killed mount is fenced, so the old files no longer change. */
  MUST(mkdir(round_directory(0), 0755));
  if (saved->unverified_round != 0) {
    verify_round();
  }
  if (!is_last) {
    team.round = saved->last_round;
    memset(team.model, 0, team.role->model_size);
    seed_random(CALL_SLOTS);
    team.role->prepare();
    sync_directory(round_directory(0));
    saved->crashes = team.crashes;
    saved->unverified_round = team.round;
  }
}

static void kill_member(int member) {
  kill(members[member], SIGKILL);
  team.status->processes_killed++;
}

static void run_round(void) {
  int64_t enough_checks = team.status->checks + 200;
  team.status->round_is_over = false;
  for (int member = 0; member < team.role->members; member++) {
    if ((members[member] = fork_child()) == 0) {
      use_call_slot(member);
      seed_random(member);
      team.role->work(member);
      /* The members leave their files open, so that the kernel closes them. */
      begin_call("exit");
      _exit(0);
    }
  }
  seed_random(CALL_SLOTS + 1);
  sleep_unless_ending(1000 + below(4000));
  /* On a slow cluster, a short round would hardly get past opening its files. */
  for (int extra = 0; extra < 10 && team.status->checks < enough_checks; extra++) {
    sleep_unless_ending(1000);
  }
  bool kills = one_in(2) && !must_end();
  if (kills && one_in(4)) {
    for (int member = 0; member < team.role->members; member++) {
      kill_member(member);
    }
  } else if (kills) {
    kill_member(below(team.role->members));
    sleep_unless_ending(500);
  }
  team.status->round_is_over = true;
  collect(kills);
  team.status->round_is_over = false;
  /* A killed process's files may count as still open. Its writes take a second to spread. */
  if (kills && team.is_shared) {
    sleep(1);
  }
  /* A team with many members rests longer, so that it does not starve the others. */
  sleep_unless_ending(below(200 * team.role->members));
}

static const struct role *role_named(const char *name) {
  const struct role *roles[] = {&data_role,  &pages_role,   &append_role, &tail_role,
                                &locks_role, &publish_role, &trees_role,  &names_role};
  for (size_t i = 0; i < sizeof roles / sizeof *roles; i++) {
    if (strcmp(roles[i]->name, name) == 0) {
      return roles[i];
    }
  }
  return NULL;
}

int main(int count, char **arguments) {
  if (count < 7 || !(team.role = role_named(arguments[1]))) {
    fputs("usage: stress ROLE SEED STATE_DIRECTORY CRASHES exclusive|shared|delegated MOUNT...\n",
          stderr);
    return EXIT_USAGE;
  }
  team.seed = strtoll(arguments[2], NULL, 10);
  team.status = map_file(arguments[3], "status", sizeof(struct status));
  saved = map_file(arguments[3], "model", sizeof(struct saved) + team.role->model_size);
  team.model = saved->model;
  team.crashes = strtoll(arguments[4], NULL, 10);
  team.is_strict = strcmp(arguments[5], "shared") == 0;
  team.is_shared = team.is_strict || strcmp(arguments[5], "delegated") == 0;
  team.mounts = arguments + 6;
  team.mount_count = count - 6;
  prctl(PR_SET_CHILD_SUBREAPER, 1);

  for (bool is_last = false; !is_last && exit_code == 0;) {
    is_last = team.status->stop;
    team.round = ++saved->last_round;
    if (fork_child() == 0) {
      change_round(is_last);
      _exit(0);
    }
    collect(false);
    if (!is_last && exit_code == 0) {
      run_round();
    }
  }
  return exit_code;
}
