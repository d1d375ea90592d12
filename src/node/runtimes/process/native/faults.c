/* The commands that inject faults. They run on the host, never in a container. */
#include "shim.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

int complain(const char *action) {
  fprintf(stderr, "cannot %s: %s\n", action, strerror(errno));
  return 1;
}

void print_line(const char *line) {
  puts(line);
  fflush(stdout);
}

void hold_until_input_ends(void) {
  char byte;
  print_line("ready");
  while (read(STDIN_FILENO, &byte, 1) > 0) continue;
}

int64_t monotonic_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

int run_fault(int count, char **words) {
  signal(SIGPIPE, SIG_IGN);
  if (count == 4 && strcmp(words[0], "disk") == 0) return disk_fault(words[1], words[2], words[3]);
  if (count == 5 && strcmp(words[0], "delay") == 0) return delay_link(words[1], words[2], words[3], atoi(words[4]));
  if (count == 9 && strcmp(words[0], "probe") == 0) return probe_link(words + 1, words + 4, atoi(words[7]), atoi(words[8]));
  return 64;
}
