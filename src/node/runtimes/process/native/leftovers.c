/*
 * A container that shares a PID namespace can leave processes behind. They are identified by their mount namespace. The
 * kernel reuses the ID of a destroyed namespace at once, so the ID is valid only while the namespace is held open.
 */
#include "shim.h"

#include <dirent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/*
 * Scan several times. Processes can fork while others are being killed, and a process that is blocked on disk I/O exits
 * late.
 */
#define LOOKS 100
#define PAUSE_MS 2

static char held[40];

const char *hold_mounts(int fd) {
  char path[32];
  snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
  if (readlink(path, held, sizeof held - 1) < 0) held[0] = 0;
  return held;
}

/* Returns false if no process was found. */
static int kill_all(void) {
  int found = 0;
  DIR *processes = opendir("/proc");
  if (processes == NULL) return 0;
  for (struct dirent *one; (one = readdir(processes)) != NULL;) {
    char path[32], name[sizeof held] = "";
    pid_t pid = atoi(one->d_name);
    snprintf(path, sizeof path, "/proc/%d/ns/mnt", pid);
    if (pid > 0 && readlink(path, name, sizeof name - 1) > 0 && strcmp(name, held) == 0) found |= kill(pid, SIGKILL) == 0;
  }
  closedir(processes);
  return found;
}

void end_leftovers(void) {
  for (int look = 0; held[0] != 0 && look < LOOKS && kill_all(); look++) poll(NULL, 0, PAUSE_MS);
}
