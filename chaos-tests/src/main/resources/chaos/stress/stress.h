/*
 * A stress program for mounted volumes. One invocation runs one team: processes that share a role
 * and work in rounds. A round has its own directory on the volume, and a model in a mapped file on
 * the local disk, which outlives killed processes and killed mounts.
 */
#ifndef STRESS_H
#define STRESS_H

#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define KIB 1024L
#define PAGE (4 * KIB)
#define MIN(a, b) ((a) < (b) ? (a) : (b))
#define MAX(a, b) ((a) > (b) ? (a) : (b))

/* The exit codes and the layout of struct status are repeated in Team.java and Status.java. */
enum { EXIT_VIOLATION = 1, EXIT_USAGE = 2, EXIT_MOUNT_ENDED = 3 };
enum { CALL_SLOTS = 128 };

struct call {
  _Atomic int64_t since_nanos; /* CLOCK_MONOTONIC; 0 between calls */
  int64_t pid;
  char text[112];
};

struct status {
  _Atomic int64_t stop;    /* set by the harness */
  _Atomic int64_t crashes; /* raised by the harness before it ends one of the team's mounts */
  _Atomic int64_t checks;
  _Atomic int64_t rounds_verified;
  _Atomic int64_t crashes_verified;
  _Atomic int64_t processes_killed;
  _Atomic int64_t slow_syncs; /* calls of fsync that succeeded after more than a second */
  _Atomic int64_t round_is_over; /* also set by a member that fails */
  struct call calls[CALL_SLOTS];
};

struct role {
  const char *name;
  int members;
  size_t model_size;
  /* Creates the round's files. The model is all zeros. */
  void (*prepare)(void);
  /* Runs in each member's process while working() holds. It may be killed at any point. */
  void (*work)(int member);
  /* Checks the files after all members have ended. After a crash, only durable data must exist. */
  void (*verify)(bool crashed);
};

extern const struct role data_role, pages_role, append_role, tail_role, locks_role, publish_role,
    trees_role, names_role;

struct team {
  const struct role *role;
  uint64_t seed;
  int64_t crashes; /* the value of status->crashes for which the team was started */
  bool is_shared;
  bool is_strict; /* shared, and names, appends and close are durable on return */
  int mount_count;
  char **mounts;
  int64_t round;
  struct status *status;
  void *model;
};

extern struct team team;

/* calls.c: reports calls to the watchdog, and failures to the harness. */
void use_call_slot(int slot);
void begin_call(const char *text);
long end_call(long result);
long require_success(long result, const char *text);
int64_t now_nanos(void);
bool mount_has_ended(void);
bool working(void);
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* If set, prints more about a failure. */
extern void (*explain_failure)(void);

#define TRY(call) (begin_call(#call), end_call((long)(call)))
#define MUST(call) require_success((begin_call(#call), end_call((long)(call))), #call)
#define CHECK(condition, ...) ((condition) ? (void)team.status->checks++ : fail(__VA_ARGS__))

/* random.c */
uint64_t mix(uint64_t a, uint64_t b);
void seed_random(int stream);
long below(long limit);
bool one_in(long count);
void rest(long max_millis);
/* Fills a buffer with the bytes that a salt gives to a range of a file. None of them is zero. */
void fill(unsigned char *bytes, long offset, long length, uint64_t salt);

/* files.c. Mount numbers wrap around. A path stays valid for three more calls of path(). */
const char *path(int mount, const char *format, ...) __attribute__((format(printf, 2, 3)));
const char *round_directory(int mount);
int open_file(const char *name, int flags);
void create_file(const char *name, long size);
void write_at(int fd, const void *bytes, long length, long offset);
/* These two return fewer bytes only at the end of the file. */
long read_at(int fd, void *bytes, long length, long offset);
long send_at(int fd, void *bytes, long length, long offset);
/* One writev at the descriptor's position, in up to 16 pieces. */
void write_pieces(int fd, void *bytes, long length);
void sync_file(int fd);
void sync_directory(const char *name);
void remove_directory(const char *name);
void check_bytes(const char *what, const unsigned char *actual, const unsigned char *expected,
                 long length, long offset);
/* fork() for a child that is killed when its parent ends. */
pid_t fork_child(void);

#endif
