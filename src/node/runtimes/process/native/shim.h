/*
 * The shim sets up and supervises a container. Perdure sends it a list of steps, which it runs in order. The shim
 * decides only which address a socket uses (address.c), whether a destination is outside the host (egress.c), and
 * whether a descriptor is safe for a disk fault (disk-faults.c). See ../steps.ts for the steps and the processes that
 * run them.
 */
#pragma once
#define _GNU_SOURCE
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* The descriptor on which Perdure sends the configuration. */
#define CONFIG 3

/* The configuration as NUL-terminated words. `at` is the index of the next word to read. */
struct words {
  char **word;
  size_t count;
  size_t at;
};

/* config.c */
/* Reads one configuration. Returns 0 at the end of input, or -1 if it is malformed. The words are never freed. */
int read_config(int fd, struct words *into);
/* Whether all steps are known and have all their arguments. */
int is_valid(const struct words *steps);
/*
 * Returns a step's number of fixed arguments, or -1 for an unknown step. Some steps also take a list, which is encoded
 * as its length followed by its words.
 */
int arity(const char *step, int *has_list);
int read_fully(int fd, void *into, size_t length);

/* resolve.c */
enum { MAKE_NOTHING = 0, MAKE_DIRECTORY = 'd', MAKE_FILE = 'f' };
/*
 * Opens `path` (O_PATH) under the directory `root`, resolving symlinks as if chrooted there. With `beneath`, a symlink or
 * `..` that escapes fails with EXDEV. Missing entries are created according to `make`. Returns -1 and sets errno on
 * failure.
 */
int resolve(int root, const char *path, int make, mode_t mode, int beneath);

/* steps.c */
/* Runs steps until one replaces the process. Never returns. */
void run_steps(struct words *steps) __attribute__((noreturn));

/* unpack.c */
/* Unpacks the layer on standard input into a directory. Without `with_owners`, the current user owns all files. */
void unpack(const char *folder, int with_owners);
/* Flushes the file system that contains a directory to disk. */
void sync_folder(const char *folder);
/* Deletes a directory recursively. */
void delete_tree(const char *folder);
/* Copies files between directories and sets their owners. `list` has each file's UID, GID and path, parents first. */
void give(const char *from, const char *to, char **list, size_t count);
/* Recursively changes the owner users[0] to users[1], and the group groups[0] to groups[1]. */
void pass(const char *folder, const uint32_t users[2], const uint32_t groups[2]);

/* supervise.c: what the shim itself does for as long as the container runs. */
struct supervisor {
  /* The shim's ends of the stdout, stderr and stdin pipes, or -1 if absent. */
  int output[2];
  int input;
  /* Whether stdin closes when the first client attached to it disconnects. */
  int input_once;
  /* The container's ends of the pipes. */
  int inner[3];
  /* Both sides of the container's terminal. The shim holds the container's side too, to keep the terminal open. */
  int terminal;
  int terminal_inner;
  /* This process's end of the socket pair between the shim and its child. */
  int sync;
  int listener;
  /* The connection to an exec command's only client, or -1. The command ends when the client disconnects. */
  int control;
  /*
   * Selects what the state files in the working directory record. WHOLE_LIFE records the whole lifecycle, WITH_MOUNTS
   * also records the mount namespace, and START_ONLY records only the start.
   */
  enum { NO_FILES, WHOLE_LIFE, WITH_MOUNTS, START_ONLY } files;
};
extern struct supervisor supervisor;
void supervise(void) __attribute__((noreturn));
/* Sends or receives one message on `sync`, with up to two descriptors. */
void send_sync(char kind, const void *bytes, size_t length, const int *files, int count);
ssize_t receive_sync(char *into, size_t most, int *files);
/* Reports a fatal error and exits. */
void fail(const char *format, ...) __attribute__((noreturn, format(printf, 1, 2)));

/* address.c */
/* Intercepts bind(2) and connect(2) in this process and its descendants. Returns the seccomp listener, or -1 on failure. */
int hold_addresses(void);
/* Forks a process that handles the intercepted calls until the last filtered process exits. */
void keep_addresses(int listener, const char *own);

/* leftovers.c */
/* Holds the mount namespace of a container that has no private PID namespace. Returns the mount namespace's ID. */
const char *hold_mounts(int fd);
/* Kills all processes in the held namespace, and waits briefly for them to exit. */
void end_leftovers(void);

/* log.c */
enum { STDOUT = 0, STDERR = 1 };
void open_log(const char *path, off_t most_bytes, int files);
/* Logs a container's output in the CRI format. */
void log_output(int stream, const char *bytes, size_t length);
/* Flushes the last line, which may have no newline. */
void end_log(void);

/* faults.c */
/* Runs the command that `words` name, and returns its exit status. */
int run_fault(int count, char **words);
/* Prints errno with the action that failed, and returns 1. */
int complain(const char *action);
void print_line(const char *line);
/*
 * Prints "ready" and waits for standard input to close. Standard input also closes if Perdure is killed, which ends the
 * fault.
 */
void hold_until_input_ends(void);
int64_t monotonic_us(void);

/* egress.c */
/*
 * Relays the pods' outbound traffic until standard input closes. The traffic arrives on `port` in `namespace`, the
 * network namespace of the pod bridge. Nothing is relayed to an interface whose name begins with `links`.
 */
int relay_egress(const char *namespace, int port, const char *links);

/* disk-faults.c */
int disk_fault(const char *action, const char *directory, const char *image);

/* network-faults.c */
int delay_link(const char *namespace, const char *one, const char *other, int delay_ms);
int probe_link(char **from_words, char **to_words, int count, int wait_ms);
