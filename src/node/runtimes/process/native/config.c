#include "shim.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MOST_BYTES (64u << 20)

static const struct {
  const char *name;
  int words;
  int has_list;
} STEPS[] = {
    /* Steps that the shim runs itself. */
    {"log", 3, 0},
    {"pipes", 3, 0},
    {"listen", 0, 0},
    {"files", 1, 0},
    {"control", 0, 0},
    {"cgroup", 1, 0},
    {"fork", 0, 0},
    /* Steps for the process that builds the container, outside the container's PID namespace. */
    {"label", 1, 0},
    {"grouped", 0, 0},
    {"join", 1, 0},
    {"enter", 2, 1},
    {"unshare", 1, 0},
    {"map", 2, 0},
    {"mapper", 1, 1},
    {"mapped", 0, 0},
    {"stage", 1, 0},
    {"upper", 2, 0},
    {"overlay", 5, 1},
    {"mkdir", 2, 0},
    {"own", 4, 0},
    {"mount", 4, 0},
    {"bind", 4, 0},
    {"write", 3, 0},
    {"link", 2, 0},
    {"remove", 1, 0},
    {"seal", 0, 0},
    {"pivot", 0, 0},
    {"init", 0, 0},
    /* Steps for the container's first process. */
    {"unmount", 1, 0},
    {"hostname", 1, 0},
    {"sysctl", 2, 0},
    {"readonly", 1, 0},
    {"mask", 1, 0},
    {"terminal", 2, 0},
    {"chdir", 1, 0},
    {"user", 2, 1},
    {"rights", 2, 0},
    {"address", 1, 0},
    {"env", 0, 1},
    {"exec", 0, 1},
    {"wait", 0, 0},
    {"done", 0, 0},
    /* Pod steps, which run on the host. */
    {"keep", 2, 0},
    /* Image steps, which act on host directories. */
    {"unpack", 2, 0},
    {"sync", 1, 0},
    {"delete", 1, 0},
    {"give", 2, 1},
    {"pass", 5, 0},
    {"run", 0, 1},
};

int arity(const char *step, int *has_list) {
  for (size_t i = 0; i < sizeof STEPS / sizeof *STEPS; i++) {
    if (strcmp(STEPS[i].name, step) != 0) continue;
    *has_list = STEPS[i].has_list;
    return STEPS[i].words;
  }
  return -1;
}

int read_fully(int fd, void *into, size_t length) {
  for (size_t got = 0; got < length;) {
    ssize_t count = read(fd, (char *)into + got, length - got);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return got == 0 && count == 0 ? 0 : -1;
    got += (size_t)count;
  }
  return 1;
}

int read_config(int fd, struct words *into) {
  unsigned char head[4];
  int begun = read_fully(fd, head, sizeof head);
  if (begun <= 0) return begun;
  size_t length = head[0] | (size_t)head[1] << 8 | (size_t)head[2] << 16 | (size_t)head[3] << 24;
  if (length == 0 || length > MOST_BYTES) return -1;
  char *text = malloc(length);
  if (text == NULL || read_fully(fd, text, length) != 1 || text[length - 1] != 0) {
    free(text);
    return -1;
  }
  size_t count = 0;
  for (size_t i = 0; i < length; i++) count += text[i] == 0;
  /* Allocate one extra slot, so that a final `exec` or `run` step can append NULL to its argument list. */
  char **word = calloc(count + 1, sizeof *word);
  if (word == NULL) return -1;
  char *next = text;
  for (size_t i = 0; i < count; i++, next += strlen(next) + 1) word[i] = next;
  *into = (struct words){word, count, 0};
  return 1;
}

int is_valid(const struct words *steps) {
  size_t at = 0;
  while (at < steps->count) {
    int has_list;
    int words = arity(steps->word[at++], &has_list);
    if (words < 0 || (size_t)words > steps->count - at) return 0;
    at += (size_t)words;
    if (!has_list) continue;
    if (at == steps->count) return 0;
    char *end;
    const char *digits = steps->word[at++];
    unsigned long length = strtoul(digits, &end, 10);
    if (*digits < '0' || *digits > '9' || *end != 0 || length > steps->count - at) return 0;
    at += length;
  }
  return 1;
}
