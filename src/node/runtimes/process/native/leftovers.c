/*
 * Kills the processes that a container leaves behind in a shared PID namespace. They are recognized by the ID of the
 * container's mount namespace. The shim keeps that namespace open, because the kernel could otherwise give its ID to
 * another container.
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
 * The maximum number of scans of /proc. One scan is not enough: a process can fork during the scan, and a killed
 * process does not exit while it is blocked on disk I/O.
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

/* Sends SIGKILL to every process in the container's mount namespace. Returns false if there was none. */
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
