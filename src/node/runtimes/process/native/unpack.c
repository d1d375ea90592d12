#include "shim.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#define MOST_DEPTH 256

/*
 * The header of one unpack instruction, such as "create this file". Perdure parses a layer's archive and sends these
 * records on standard input. The fields are little-endian, so no supported architecture needs to convert them.
 *
 * Paths and symlinks are resolved as if the layer's directory were `/`, so they cannot escape it.
 */
struct record {
  uint32_t kind;
  uint32_t mode;
  uint32_t uid;
  uint32_t gid;
  uint32_t nanoseconds;
  /* The lengths of the path and the value that follow. */
  uint32_t path;
  uint32_t value;
  uint32_t unused;
  /* A time in seconds, an offset or a size, depending on the kind of record. */
  int64_t number;
};

static char buffer[1 << 20];
static size_t filled, taken;
static char path[PATH_MAX], value[1 << 16];
static int layer = -1;
/* The parent directory is cached, because most entries share it with the previous entry. */
static char parent_path[PATH_MAX];
static int parent = -1;
static int file = -1;
static struct record file_record;
static int owners;
static const char *opaque;

static void __attribute__((noreturn)) refuse(const char *what) { fail("%s: %s", path, what); }
static void __attribute__((noreturn)) broken(void) { refuse(strerror(errno)); }

/* Consumes up to `most` bytes of the available input. */
static size_t some(char **at, size_t most) {
  if (taken == filled) {
    ssize_t got;
    while ((got = read(0, buffer, sizeof buffer)) < 0 && errno == EINTR) continue;
    if (got <= 0) fail("unexpected end of archive");
    filled = (size_t)got;
    taken = 0;
  }
  size_t length = filled - taken < most ? filled - taken : most;
  *at = buffer + taken;
  taken += length;
  return length;
}

static void take(void *into, size_t length) {
  for (size_t got = 0; got < length;) {
    char *at;
    size_t count = some(&at, length - got);
    memcpy((char *)into + got, at, count);
    got += count;
  }
}

/* Opens a path's directory as the global `parent`, and returns the base name. `make` can create the directory. */
static const char *place_of(const char *whole, int make) {
  const char *slash = strrchr(whole, '/');
  const char *name = slash == NULL ? whole : slash + 1;
  size_t length = slash == NULL ? 0 : (size_t)(slash - whole);
  if (*name == 0 || strcmp(name, ".") == 0 || strcmp(name, "..") == 0) refuse("invalid file name");
  if (parent >= 0 && strlen(parent_path) == length && memcmp(parent_path, whole, length) == 0) return name;
  if (parent >= 0) close(parent);
  memcpy(parent_path, whole, length);
  parent_path[length] = 0;
  int found = resolve(layer, parent_path, make, 0755, 0);
  if (found < 0) broken();
  parent = openat(found, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (parent < 0) broken();
  close(found);
  return name;
}

static int is_whiteout(const struct stat *info) { return S_ISCHR(info->st_mode) && info->st_rdev == makedev(0, 0); }

static void remove_tree(int folder, const char *name, int depth);

static void empty(int folder, int depth) {
  if (depth > MOST_DEPTH) refuse("directories are nested too deeply");
  DIR *list = fdopendir(dup(folder));
  if (list == NULL) broken();
  /* Deleting entries while reading a directory can skip others, so repeat until it is empty. */
  for (int removed = 1; removed > 0; rewinddir(list)) {
    removed = 0;
    for (struct dirent *one; (one = readdir(list)) != NULL;) {
      if (strcmp(one->d_name, ".") == 0 || strcmp(one->d_name, "..") == 0) continue;
      remove_tree(folder, one->d_name, depth);
      removed++;
    }
  }
  closedir(list);
}

static void remove_tree(int folder, const char *name, int depth) {
  if (unlinkat(folder, name, 0) == 0 || errno == ENOENT) return;
  if (errno != EISDIR && errno != EPERM) broken();
  fchmodat(folder, name, 0700, 0);
  int inner = openat(folder, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (inner < 0) broken();
  empty(inner, depth + 1);
  close(inner);
  if (unlinkat(folder, name, AT_REMOVEDIR) < 0) broken();
}

static void hide_below(int folder) {
  if (fsetxattr(folder, opaque, "y", 1, 0) < 0) broken();
}

static void own(int folder, const char *name, const struct record *is) {
  if (owners && fchownat(folder, name, is->uid, is->gid, AT_SYMLINK_NOFOLLOW) < 0) broken();
}

static void date(int folder, const char *name, const struct record *is) {
  struct timespec times[2] = {{is->number, is->nanoseconds}, {is->number, is->nanoseconds}};
  /* Ignore errors, because the timestamp may be outside the file system's range. */
  utimensat(folder, name, times, AT_SYMLINK_NOFOLLOW);
}

static void make_folder(const struct record *is) {
  int made;
  if (strcmp(path, ".") == 0) made = openat(layer, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  else {
    struct stat info;
    const char *name = place_of(path, MAKE_DIRECTORY);
    int there = fstatat(parent, name, &info, AT_SYMLINK_NOFOLLOW) == 0;
    int hides = there && is_whiteout(&info);
    if (there && !S_ISDIR(info.st_mode)) {
      remove_tree(parent, name, 0);
      there = 0;
    }
    if (!there && mkdirat(parent, name, 0700) < 0) broken();
    made = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    /* This layer deleted the directory and now recreates it. Mark it opaque, so that its old contents stay hidden. */
    if (made >= 0 && hides) hide_below(made);
  }
  if (made < 0) broken();
  if (owners && fchown(made, is->uid, is->gid) < 0) broken();
  if (fchmod(made, is->mode & 07777) < 0) broken();
  close(made);
}

static const char *clear_place(void) {
  const char *name = place_of(path, MAKE_DIRECTORY);
  struct stat info;
  if (fstatat(parent, name, &info, AT_SYMLINK_NOFOLLOW) == 0) remove_tree(parent, name, 0);
  return name;
}

static void begin_file(const struct record *is) {
  const char *name = place_of(path, MAKE_DIRECTORY);
  int flags = O_CREAT | O_EXCL | O_WRONLY | O_NOFOLLOW | O_CLOEXEC;
  file = openat(parent, name, flags, 0600);
  if (file < 0 && errno == EEXIST) {
    remove_tree(parent, name, 0);
    file = openat(parent, name, flags, 0600);
  }
  if (file < 0) broken();
  file_record = *is;
}

static void write_file_part(const struct record *is) {
  off_t at = is->number;
  for (size_t left = is->value; left > 0;) {
    char *from;
    size_t length = some(&from, left);
    left -= length;
    while (length > 0) {
      ssize_t written = pwrite(file, from, length, at);
      if (written < 0) broken();
      from += written;
      length -= (size_t)written;
      at += written;
    }
  }
}

/* Finishes the open file and sets its size to `is->number`. A sparse file may extend beyond the last data written. */
static void end_file(const struct record *is) {
  struct stat info;
  if (fstat(file, &info) < 0 || (info.st_size != is->number && ftruncate(file, is->number) < 0)) broken();
  if (owners && fchown(file, file_record.uid, file_record.gid) < 0) broken();
  if (fchmod(file, file_record.mode & 07777) < 0) broken();
  struct timespec times[2] = {{file_record.number, file_record.nanoseconds}, {file_record.number, file_record.nanoseconds}};
  futimens(file, times);
  close(file);
  file = -1;
}

static void make_link(const struct record *is) {
  const char *name = clear_place();
  if (symlinkat(value, parent, name) < 0) broken();
  own(parent, name, is);
  date(parent, name, is);
}

static void make_hard_link(void) {
  char *slash = strrchr(value, '/');
  const char *source = slash == NULL ? value : slash + 1;
  if (slash != NULL) *slash = 0;
  int folder = resolve(layer, slash == NULL ? "" : value, MAKE_NOTHING, 0, 0);
  const char *name = place_of(path, MAKE_DIRECTORY);
  struct stat from, to;
  if (folder < 0 || fstatat(folder, source, &from, AT_SYMLINK_NOFOLLOW) < 0) refuse("hard link target is not in the layer");
  if (S_ISDIR(from.st_mode) || is_whiteout(&from)) refuse("hard link target is not a file");
  if (fstatat(parent, name, &to, AT_SYMLINK_NOFOLLOW) == 0) {
    /* A hard link from a file to itself leaves the file unchanged. */
    if (to.st_ino == from.st_ino) {
      close(folder);
      return;
    }
    remove_tree(parent, name, 0);
  }
  if (linkat(folder, source, parent, name, 0) < 0) broken();
  close(folder);
}

static void make_pipe(const struct record *is) {
  const char *name = clear_place();
  if (mkfifoat(parent, name, is->mode & 0777) < 0) broken();
  own(parent, name, is);
  date(parent, name, is);
}

/*
 * Hides `path` in the lower layers by creating an overlayfs whiteout. If this layer already has a directory there,
 * marks that directory opaque instead.
 */
static void hide(void) {
  const char *name = place_of(path, MAKE_DIRECTORY);
  struct stat info;
  if (fstatat(parent, name, &info, AT_SYMLINK_NOFOLLOW) < 0) {
    if (mknodat(parent, name, S_IFCHR, makedev(0, 0)) < 0) broken();
  } else if (S_ISDIR(info.st_mode)) {
    int folder = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (folder < 0) broken();
    hide_below(folder);
    close(folder);
  }
}

static void hide_all(void) {
  int found = resolve(layer, path, MAKE_DIRECTORY, 0755, 0);
  int folder = found < 0 ? -1 : openat(found, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) broken();
  hide_below(folder);
  close(folder);
  close(found);
}

/* Sets an extended attribute. The record's value holds the attribute's name, a NUL and its content. */
static void set_attribute(size_t length) {
  char by_number[32];
  const char *name = place_of(path, MAKE_NOTHING);
  size_t used = strlen(value) + 1;
  int one = openat(parent, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (one < 0 || used > length) refuse("cannot set an extended attribute on this entry");
  snprintf(by_number, sizeof by_number, "/proc/self/fd/%d", one);
  /*
   * Skip the attribute if the file system does not support it, or if an unprivileged unpack is not allowed to set it.
   */
  if (setxattr(by_number, value, value + used, length - used, 0) < 0 && errno != ENOTSUP && (owners || errno != EPERM)) broken();
  close(one);
}

void unpack(const char *folder, int with_owners) {
  struct record is;
  layer = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  snprintf(path, sizeof path, "%s", folder);
  if (layer < 0) broken();
  owners = with_owners;
  opaque = with_owners ? "trusted.overlay.opaque" : "user.overlay.opaque";
  for (;;) {
    take(&is, sizeof is);
    if (is.kind == 'w') {
      if (file < 0) refuse("data record without an open file");
      write_file_part(&is);
      continue;
    }
    if (is.path >= sizeof path || is.value >= sizeof value) refuse("name is too long");
    if (is.path > 0 || is.kind != 'c') {
      take(path, is.path);
      path[is.path] = 0;
    }
    take(value, is.value);
    value[is.value] = 0;
    if (is.kind == 'd') make_folder(&is);
    else if (is.kind == 'f') begin_file(&is);
    else if (is.kind == 'c' && file >= 0) end_file(&is);
    else if (is.kind == 'l') make_link(&is);
    else if (is.kind == 'h') make_hard_link();
    else if (is.kind == 'p') make_pipe(&is);
    else if (is.kind == 'r') hide();
    else if (is.kind == 'o') hide_all();
    else if (is.kind == 'x') set_attribute(is.value);
    else if (is.kind == 't') {
      /* Set directory timestamps last, because creating a file changes them. */
      const char *name = strcmp(path, ".") == 0 ? NULL : place_of(path, MAKE_NOTHING);
      date(name == NULL ? layer : parent, name == NULL ? "." : name, &is);
    } else if (is.kind == 'e') break;
    else refuse("unknown record type");
  }
}

/* Copies user attributes and file capabilities, but not the attributes of overlayfs. */
static void copy_attributes(int from, int to) {
  static char names[1 << 16];
  ssize_t length = flistxattr(from, names, sizeof names);
  for (char *name = names; length > 0 && name < names + length; name += strlen(name) + 1) {
    if (strncmp(name, "user.overlay.", 13) == 0) continue;
    ssize_t size = fgetxattr(from, name, value, sizeof value);
    if (size >= 0 && fsetxattr(to, name, value, (size_t)size, 0) < 0 && errno != ENOTSUP && errno != EPERM) broken();
  }
}

static void copy_file(int from, off_t size) {
  for (off_t left = size; left > 0;) {
    ssize_t done = copy_file_range(from, NULL, file, NULL, (size_t)left, 0);
    /* Not every file system supports copy_file_range. */
    if (done < 0) done = sendfile(file, from, NULL, (size_t)left);
    if (done <= 0) broken();
    left -= done;
  }
}

void give(const char *from, const char *to, char **list, size_t count) {
  struct stat info;
  int source = open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  layer = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  snprintf(path, sizeof path, "%s", from);
  if (source < 0 || layer < 0) broken();
  owners = 1;
  for (int dates = 0; dates < 2; dates++) {
    for (size_t i = 0; i + 2 < count; i += 3) {
      snprintf(path, sizeof path, "%s", list[i + 2]);
      const char *name = place_of(path, MAKE_NOTHING);
      int above = resolve(source, parent_path, MAKE_NOTHING, 0, 1);
      if (above < 0 || fstatat(above, name, &info, AT_SYMLINK_NOFOLLOW) < 0) broken();
      struct record is = {
          .mode = info.st_mode & 07777,
          .uid = (uint32_t)strtoul(list[i], NULL, 10),
          .gid = (uint32_t)strtoul(list[i + 1], NULL, 10),
          .nanoseconds = (uint32_t)info.st_mtim.tv_nsec,
          .number = info.st_mtim.tv_sec,
      };
      /* Set directory timestamps last, because creating a file changes them. */
      if (dates) {
        if (S_ISDIR(info.st_mode)) date(parent, name, &is);
      } else if (S_ISDIR(info.st_mode)) make_folder(&is);
      else if (S_ISFIFO(info.st_mode)) make_pipe(&is);
      else if (S_ISLNK(info.st_mode)) {
        ssize_t length = readlinkat(above, name, value, sizeof value - 1);
        if (length < 0) broken();
        value[length] = 0;
        make_link(&is);
      } else if (S_ISREG(info.st_mode)) {
        int one = openat(above, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
        if (one < 0) broken();
        begin_file(&is);
        copy_file(one, info.st_size);
        int copy = dup(file);
        end_file(&(struct record){.number = info.st_size});
        copy_attributes(one, copy);
        close(copy);
        close(one);
      }
      close(above);
    }
  }
  close(source);
}

static void pass_one(int folder, const char *name, const uint32_t users[2], const uint32_t groups[2], int depth) {
  struct stat info;
  if (fstatat(folder, name, &info, AT_SYMLINK_NOFOLLOW) < 0) return;
  uid_t user = info.st_uid == users[0] ? users[1] : (uid_t)-1;
  gid_t group = info.st_gid == groups[0] ? groups[1] : (gid_t)-1;
  int his = user != (uid_t)-1 || group != (gid_t)-1;
  if (his && fchownat(folder, name, user, group, AT_SYMLINK_NOFOLLOW) < 0 && errno != ENOENT) broken();
  if (!S_ISDIR(info.st_mode) || depth == MOST_DEPTH) return;
  int inner = openat(folder, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  DIR *list = inner < 0 ? NULL : fdopendir(inner);
  if (list == NULL) return;
  for (struct dirent *one; (one = readdir(list)) != NULL;)
    if (strcmp(one->d_name, ".") != 0 && strcmp(one->d_name, "..") != 0)
      pass_one(inner, one->d_name, users, groups, depth + 1);
  closedir(list);
}

void pass(const char *folder, const uint32_t users[2], const uint32_t groups[2]) {
  snprintf(path, sizeof path, "%s", folder);
  pass_one(AT_FDCWD, folder, users, groups, 0);
}

void sync_folder(const char *folder) {
  snprintf(path, sizeof path, "%s", folder);
  int there = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (there < 0 || syncfs(there) < 0) broken();
}

void delete_tree(const char *folder) {
  snprintf(path, sizeof path, "%s", folder);
  remove_tree(AT_FDCWD, folder, 0);
}
