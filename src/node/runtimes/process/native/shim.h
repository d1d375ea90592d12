/*
 * The program beside every container. It decides nothing but the address of a socket (address.c): Perdure sends it a list
 * of steps, and it carries them out in their order. What the steps are, and who runs which, stands in ../steps.ts.
 */
#pragma once
#define _GNU_SOURCE
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Where Perdure sends the configuration. */
#define CONFIG 3

/* One word of the configuration after another, each ended by a NUL; `at` is the next to read. */
struct words {
  char **word;
  size_t count;
  size_t at;
};

/* config.c */
/* Reads one configuration; 0 at the end of input, -1 when it is none. The words stay until the process ends. */
int read_config(int fd, struct words *into);
/* Whether all steps are known and have all their words. */
int is_valid(const struct words *steps);
/* Number of words of a step without its list; a list follows as its length, then its words. -1: no such step. */
int arity(const char *step, int *has_list);
int read_fully(int fd, void *into, size_t length);

/* resolve.c */
enum { MAKE_NOTHING = 0, MAKE_DIRECTORY = 'd', MAKE_FILE = 'f' };
/*
 * Opens (O_PATH) what `path` names below the directory `root`, links taken as a process would take them whose root that
 * is; with `beneath`, a link or `..` that leads out is EXDEV. What is missing is made. -1 and errno on failure.
 */
int resolve(int root, const char *path, int make, mode_t mode, int beneath);

/* steps.c */
/* Runs steps until one replaces the process. Never returns. */
void run_steps(struct words *steps) __attribute__((noreturn));

/* unpack.c */
/* Fills a folder with the layer that standard input tells of; its files have owners, or all are ours. */
void unpack(const char *folder, int with_owners);
/* Returns once the file system of a folder is on its disk. */
void sync_folder(const char *folder);
/* A folder with all that is in it. */
void delete_tree(const char *folder);
/* Copies files of a folder into another one, each to its owner there: user, group and path of each, folders before what is in them. */
void give(const char *from, const char *to, char **list, size_t count);
/* A folder and what is in it: what one user has gets another, and the same with a group. */
void pass(const char *folder, const uint32_t users[2], const uint32_t groups[2]);

/* supervise.c: what the shim itself does for as long as the container runs. */
struct supervisor {
  /* The shim's ends of standard output and error, and of standard input; -1: none. */
  int output[2];
  int input;
  /* Standard input ends with the first client that had it. */
  int input_once;
  /* The container's ends. */
  int inner[3];
  /* Both sides of the container's terminal; its own stays open, so that the terminal does. */
  int terminal;
  int terminal_inner;
  /* Between the shim and what it starts; each has its own end. */
  int sync;
  int listener;
  /* The one client of a command in a container, whose end ends the command; -1: none. */
  int control;
  /* Files in the working directory tell how it goes: from start to end, with its mount namespace, or the start alone. */
  enum { NO_FILES, WHOLE_LIFE, WITH_MOUNTS, START_ONLY } files;
};
extern struct supervisor supervisor;
void supervise(void) __attribute__((noreturn));
/* One message to or from the other end of `sync`, with up to two files. */
void tell(char kind, const void *bytes, size_t length, const int *files, int count);
ssize_t hear(char *into, size_t most, int *files);
/* Says why it can't go on, and ends this process. */
void fail(const char *format, ...) __attribute__((noreturn, format(printf, 1, 2)));

/* address.c */
/* From here on this process and those it starts wait with bind(2) and connect(2) until somebody answers; -1: they can't. */
int hold_addresses(void);
/* Starts who answers them, for as long as there is such a process. */
void keep_addresses(int listener, const char *own);

/* leftovers.c */
/* Takes the open mount namespace of a container without a PID namespace of its own; answers with the name of it. */
const char *hold_mounts(int fd);
/* Kills all processes in that namespace, and waits a moment for their end. */
void end_leftovers(void);

/* log.c */
enum { STDOUT = 0, STDERR = 1 };
void open_log(const char *path, off_t most_bytes, int files);
/* Lines of what a container wrote, in the format of the Container Runtime Interface. */
void log_output(int stream, const char *bytes, size_t length);
/* The last line may lack its end. */
void end_log(void);

/* faults.c */
/* Runs the command that `words` name, and returns its exit status. */
int run_fault(int count, char **words);
/* Prints errno with the action that failed, and returns 1. */
int complain(const char *action);
void say(const char *line);
/* Prints "ready" and waits. Standard input also ends when Perdure is killed, and so does the fault. */
void hold_until_input_ends(void);
int64_t monotonic_us(void);

/* egress.c */
/* Relays what the hub in `namespace` delivers to `port`, until standard input ends; never to a link whose name begins with `links`. */
int relay_egress(const char *namespace, int port, const char *links);

/* disk-faults.c */
int disk_fault(const char *action, const char *directory, const char *image);

/* network-faults.c */
int delay_link(const char *namespace, const char *one, const char *other, int delay_ms);
int probe_link(char **from_words, char **to_words, int count, int wait_ms);
