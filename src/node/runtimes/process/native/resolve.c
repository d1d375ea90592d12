#include "shim.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MOST_LINKS 40
#define DEEPEST 256

/*
 * A stack of the directories opened so far, root first. `..` pops the stack instead of asking the kernel for the
 * parent. It therefore cannot escape the root if a directory is moved during the walk.
 */
struct way {
  int fd[DEEPEST];
  int depth;
};

static void back_to(struct way *way, int depth) {
  while (way->depth > depth) close(way->fd[--way->depth]);
}

static int make_one(int parent, const char *name, int directory, mode_t mode) {
  if (directory) return mkdirat(parent, name, mode) == 0 || errno == EEXIST ? 0 : -1;
  int fd = openat(parent, name, O_CREAT | O_EXCL | O_NOFOLLOW | O_WRONLY | O_CLOEXEC, mode);
  if (fd < 0) return errno == EEXIST ? 0 : -1;
  close(fd);
  return 0;
}

/* Prepends a symlink's target to the rest of the path. */
static int follow(int link, char *rest, int *links) {
  char target[PATH_MAX];
  if (++*links > MOST_LINKS) {
    errno = ELOOP;
    return -1;
  }
  ssize_t length = readlinkat(link, "", target, sizeof target);
  if (length < 0) return -1;
  size_t left = strlen(rest);
  if ((size_t)length + left + 2 > PATH_MAX) {
    errno = ENAMETOOLONG;
    return -1;
  }
  memmove(rest + length + 1, rest, left + 1);
  memcpy(rest, target, (size_t)length);
  rest[length] = '/';
  return 0;
}

static int walk(struct way *way, char *rest, int make, mode_t mode, int beneath) {
  int links = 0;
  char name[NAME_MAX + 1];
  for (;;) {
    size_t skip = strspn(rest, "/");
    size_t length = strcspn(rest + skip, "/");
    if (length == 0) return 0;
    if (length > NAME_MAX) {
      errno = ENAMETOOLONG;
      return -1;
    }
    memcpy(name, rest + skip, length);
    name[length] = 0;
    memmove(rest, rest + skip + length, strlen(rest + skip + length) + 1);
    if (strcmp(name, ".") == 0) continue;
    if (strcmp(name, "..") == 0) {
      if (way->depth == 1 && beneath) {
        errno = EXDEV;
        return -1;
      }
      if (way->depth > 1) back_to(way, way->depth - 1);
      continue;
    }
    int last = rest[strspn(rest, "/")] == 0;
    int parent = way->fd[way->depth - 1];
    int fd = openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT && make != MAKE_NOTHING) {
      if (make_one(parent, name, !last || make == MAKE_DIRECTORY, last ? mode : 0755) < 0) return -1;
      fd = openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    }
    if (fd < 0) return -1;
    struct stat info;
    if (fstat(fd, &info) < 0) return -1;
    if (S_ISLNK(info.st_mode)) {
      int followed = follow(fd, rest, &links);
      close(fd);
      if (followed < 0) return -1;
      if (rest[0] != '/') continue;
      if (beneath) {
        errno = EXDEV;
        return -1;
      }
      back_to(way, 1);
      continue;
    }
    if (way->depth == DEEPEST) {
      close(fd);
      errno = ENAMETOOLONG;
      return -1;
    }
    way->fd[way->depth++] = fd;
    if (!last && !S_ISDIR(info.st_mode)) {
      errno = ENOTDIR;
      return -1;
    }
  }
}

int resolve(int root, const char *path, int make, mode_t mode, int beneath) {
  char rest[PATH_MAX];
  if (strlen(path) >= sizeof rest) {
    errno = ENAMETOOLONG;
    return -1;
  }
  strcpy(rest, path);
  struct way way = {.fd = {fcntl(root, F_DUPFD_CLOEXEC, 3)}, .depth = 1};
  int found = -1;
  if (way.fd[0] >= 0 && walk(&way, rest, make, mode, beneath) == 0) found = way.fd[--way.depth];
  int error = errno;
  back_to(&way, 0);
  errno = error;
  return found;
}
