#include "shim.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#ifndef TIOCGPTPEER
#define TIOCGPTPEER _IO('T', 0x41)
#endif
#define MOST_SEALED 128
#define MOST_GROUPS 256
#define MOST_NAMESPACES 8

/* The prefix of the error messages from fail_errno. The `label` step sets it. */
static const char *label = "";
/*
 * A descriptor of the tmpfs in which the container's root is assembled (see step_stage). It is -1 before the `stage`
 * step and after the `pivot` step. Paths are then resolved from this process's own root.
 */
static int stage = -1;
static int sealed[MOST_SEALED];
static int sealed_count;
static uid_t uid;
static gid_t gid;
static gid_t groups[MOST_GROUPS];
static int group_count = -1;
static unsigned long long capabilities = ~0ull;
static int no_new_privileges;
/* The pod's address, if it shares the host's network. */
static const char *address;
#define MOST_CGROUPS 8
/* The cgroup files to which the container's PID is written. */
static const char *cgroups[MOST_CGROUPS];
static int cgroup_count;
/* A descriptor of the container's mount namespace, or -1. The shim uses it to find stray processes (leftovers.c). */
static int mounts = -1;

/* Returns the text of an errno. It starts in lower case, to match the messages of container engines. */
static const char *reason(int error) {
  static char text[128];
  snprintf(text, sizeof text, "%s", strerror(error));
  text[0] = (char)tolower((unsigned char)text[0]);
  return text;
}

static void __attribute__((noreturn)) fail_errno(const char *what) {
  int error = errno;
  if (label[0] != 0) fail("%s: %s", label, reason(error));
  fail("%s: %s", what, reason(error));
}

static unsigned long number(const char *text, int base) { return strtoul(text, NULL, base); }

static const char *by_number(int fd) {
  static char path[2][32];
  static int turn;
  turn = !turn;
  snprintf(path[turn], sizeof path[turn], "/proc/self/fd/%d", fd);
  return path[turn];
}

/* Opens whatever is currently mounted as the container's root. */
static int open_root(void) {
  int fd = stage < 0 ? open("/", O_PATH | O_DIRECTORY | O_CLOEXEC) : openat(stage, "m", O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) fail_errno("open the container root");
  return fd;
}

static int inside(const char *path, int make, mode_t mode) {
  int root = open_root();
  int fd = resolve(root, path, make, mode, 0);
  if (fd < 0) fail_errno(path);
  close(root);
  return fd;
}

static unsigned long mount_flags(const char *letters) {
  unsigned long flags = 0;
  if (strchr(letters, 's')) flags |= MS_NOSUID;
  if (strchr(letters, 'd')) flags |= MS_NODEV;
  if (strchr(letters, 'x')) flags |= MS_NOEXEC;
  if (strchr(letters, 'r')) flags |= MS_RDONLY;
  return flags;
}

/*
 * Remounts `path` with additional flags. The existing flags are passed again, because the kernel can refuse to clear
 * them inside a user namespace.
 */
static int restrict_mount(const char *path, unsigned long flags) {
  struct statfs info;
  if (statfs(path, &info) < 0) return -1;
  /* Translate each ST_* flag of statfs(2) to the MS_* flag of the same name. */
  unsigned long has = (unsigned long)info.f_flags;
  if (has & 0x0001) flags |= MS_RDONLY;
  if (has & 0x0002) flags |= MS_NOSUID;
  if (has & 0x0004) flags |= MS_NODEV;
  if (has & 0x0008) flags |= MS_NOEXEC;
  if (has & 0x0400) flags |= MS_NOATIME;
  if (has & 0x0800) flags |= MS_NODIRATIME;
  if (has & 0x1000) flags |= MS_RELATIME;
  return mount(NULL, path, NULL, MS_REMOUNT | MS_BIND | flags, NULL);
}

static int make_read_only(const char *path) { return restrict_mount(path, MS_RDONLY); }

/* Makes a mount and all mounts below it read-only or nodev. Before Linux 5.12, only the top mount is changed. */
static int restrict_tree(const char *path, unsigned long flags) {
  struct {
    uint64_t set, clear, propagation, user_namespace;
  } change = {(flags & MS_RDONLY ? 1 : 0) | (flags & MS_NODEV ? 4 : 0), 0, 0, 0};
  if (syscall(442 /* mount_setattr */, AT_FDCWD, path, 0x8000 /* AT_RECURSIVE */, &change, sizeof change) == 0) return 0;
  return restrict_mount(path, flags);
}

/*
 * Moves a mount from the entry `from` in the staging directory to `target`. Mounts are fully configured before this
 * move, so that the target path is resolved only once. If `letters` has a `k`, the `seal` step later makes the mount
 * read-only.
 */
static void put_in_place(const char *from, int target, const char *letters) {
  int made = openat(stage, from, O_PATH | O_CLOEXEC);
  if (made < 0) fail_errno(from);
  if (strchr(letters, 'k')) {
    if (sealed_count == MOST_SEALED) fail("too many mounts");
    sealed[sealed_count++] = made;
  }
  if (mount(by_number(made), by_number(target), NULL, MS_MOVE, NULL) < 0) fail_errno("move a mount into place");
  if (!strchr(letters, 'k')) close(made);
  close(target);
}

static void write_to(const char *path, const char *text) {
  int fd = open(path, O_WRONLY | O_CLOEXEC);
  if (fd < 0 || write(fd, text, strlen(text)) < 0) fail_errno(path);
  close(fd);
}

static void step_pipes(char **word) {
  uid_t owner = (uid_t)number(word[0], 10);
  gid_t group = (gid_t)number(word[1], 10);
  int input[2], output[2];
  for (int stream = STDOUT; stream <= STDERR; stream++) {
    if (pipe2(output, O_CLOEXEC) < 0) fail_errno("pipe");
    supervisor.output[stream] = output[0];
    supervisor.inner[1 + stream] = output[1];
    /*
     * Opening /dev/stdout reopens this pipe, which needs write permission. Grant it to all users, because the container
     * may switch users. fchown can fail in a rootless container, but the user already owns the pipe there.
     */
    if (fchown(output[1], owner, group) < 0 && errno != EPERM && errno != EINVAL) fail_errno("standard output");
    fchmod(output[1], 0622);
  }
  if (word[2][0] == '0') return;
  if (pipe2(input, O_CLOEXEC) < 0) fail_errno("pipe");
  if (fchown(input[0], owner, group) < 0 && errno != EPERM && errno != EINVAL) fail_errno("standard input");
  fchmod(input[0], 0644);
  supervisor.inner[0] = input[0];
  supervisor.input = input[1];
  supervisor.input_once = word[2][0] == '2';
}

static void step_listen(void) {
  struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "attach"};
  supervisor.listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (bind(supervisor.listener, (struct sockaddr *)&address, sizeof address) < 0 || listen(supervisor.listener, 8) < 0)
    fail_errno("attach");
}

/*
 * Forks a child that runs the next steps to build the container. The parent moves the child into its cgroups and then
 * supervises the container. The move runs in parallel with the child's steps because it is slower than all of them.
 */
static void step_fork(void) {
  int pair[2];
  if (supervisor.control < 0) close(CONFIG);
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0) fail_errno("socketpair");
  pid_t child = fork();
  if (child < 0) fail_errno("fork");
  if (child == 0) {
    supervisor.sync = pair[1];
    close(pair[0]);
    if (supervisor.control >= 0) close(supervisor.control);
    if (supervisor.listener >= 0) close(supervisor.listener);
    if (supervisor.input >= 0) close(supervisor.input);
    for (int stream = STDOUT; stream <= STDERR; stream++)
      if (supervisor.output[stream] >= 0) close(supervisor.output[stream]);
    return;
  }
  supervisor.sync = pair[0];
  close(pair[1]);
  for (int i = 0; i < 3; i++)
    if (supervisor.inner[i] >= 0) close(supervisor.inner[i]);
  for (int i = 0; i < cgroup_count; i++) {
    char number[16];
    snprintf(number, sizeof number, "%d", child);
    int fd = open(cgroups[i], O_WRONLY | O_CLOEXEC);
    if (fd < 0 || write(fd, number, strlen(number)) < 0) {
      kill(child, SIGKILL);
      close(supervisor.sync);
      supervisor.sync = -1;
      fail_errno(cgroups[i]);
    }
    close(fd);
  }
  if (cgroup_count > 0) send_sync('c', "", 0, NULL, 0);
  supervise();
}

/* Waits until this process is in its cgroups, so that the container's first process inherits them. */
static void step_grouped(void) {
  char text[16];
  if (cgroup_count > 0 && (receive_sync(text, sizeof text, NULL) < 1 || text[0] != 'c')) _exit(71);
}

static void step_join(char **word) {
  int fd = open(word[0], O_RDONLY | O_CLOEXEC);
  if (fd < 0 || setns(fd, 0) < 0) fail_errno(word[0]);
  close(fd);
}

/*
 * Joins the named namespaces of another process. The arguments are its PID and start time. The start time is checked
 * after the namespaces are opened, in case the PID has been reused.
 */
static void step_enter(char **word, char **names, size_t count) {
  char path[64], text[1024];
  int fd[MOST_NAMESPACES];
  if (count > MOST_NAMESPACES) fail("too many namespaces");
  for (size_t i = 0; i < count; i++) {
    snprintf(path, sizeof path, "/proc/%.16s/ns/%.16s", word[0], names[i]);
    fd[i] = open(path, O_RDONLY | O_CLOEXEC);
    if (fd[i] < 0) fail_errno("join namespaces");
  }
  snprintf(path, sizeof path, "/proc/%.16s/stat", word[0]);
  int stat = open(path, O_RDONLY | O_CLOEXEC);
  ssize_t length = stat < 0 ? -1 : read(stat, text, sizeof text - 1);
  if (length <= 0) fail_errno("join namespaces");
  close(stat);
  text[length] = 0;
  char *at = strrchr(text, ')');
  for (int i = 0; at != NULL && i < 20; i++) at = strchr(at + 1, ' ');
  size_t digits = strlen(word[1]);
  if (at == NULL || strncmp(at + 1, word[1], digits) != 0 || at[1 + digits] != ' ') fail("the container has exited");
  for (size_t i = 0; i < count; i++) {
    if (setns(fd[i], 0) < 0) fail_errno("join namespaces");
    close(fd[i]);
  }
}

static void step_unshare(char **word) {
  int flags = 0;
  if (strchr(word[0], 'U')) flags |= CLONE_NEWUSER;
  if (strchr(word[0], 'm')) flags |= CLONE_NEWNS;
  if (strchr(word[0], 'u')) flags |= CLONE_NEWUTS;
  if (strchr(word[0], 'i')) flags |= CLONE_NEWIPC;
  if (strchr(word[0], 'p')) flags |= CLONE_NEWPID;
  if (strchr(word[0], 'c')) flags |= CLONE_NEWCGROUP;
  if (unshare(flags) < 0) fail_errno("namespaces");
  /* In a new mount namespace, make all mounts private, so that nothing propagates to or from the host. */
  if (!(flags & CLONE_NEWNS)) return;
  if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0) fail_errno("mount namespace");
  if (supervisor.files != WITH_MOUNTS) return;
  mounts = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
  if (mounts < 0) fail_errno("mount namespace");
}

/* Maps this process to the given UID and GID in a new user namespace. No other IDs are mapped. */
static void step_map(char **word, uid_t outer_uid, gid_t outer_gid) {
  char line[64];
  write_to("/proc/self/setgroups", "deny");
  snprintf(line, sizeof line, "%s %u 1", word[0], outer_uid);
  write_to("/proc/self/uid_map", line);
  snprintf(line, sizeof line, "%s %u 1", word[1], outer_gid);
  write_to("/proc/self/gid_map", line);
}

/*
 * A user namespace with several IDs must be mapped from outside. That takes three steps:
 * 1. `mapper` forks a helper, which waits on the `gate` pipe.
 * 2. `unshare` creates the namespace. The helpers stay outside it.
 * 3. `mapped` writes to `gate`, and waits until the helpers have written the ID maps.
 */
#define MOST_MAPPERS 2
static int gate[2] = {-1, -1};
static pid_t mappers[MOST_MAPPERS];
static int mapper_count;

/*
 * Writes a process's uid_map or gid_map directly, and returns true on success. A caller that is root in the parent user
 * namespace can do this without newuidmap or newgidmap.
 */
static int write_map(const char *pid, const char *file, char **list, size_t count) {
  char path[64], text[4096];
  size_t used = 0;
  for (size_t i = 0; i < count && used < sizeof text; i++)
    used += (size_t)snprintf(text + used, sizeof text - used, "%s%c", list[i], i % 3 == 2 ? '\n' : ' ');
  snprintf(path, sizeof path, "/proc/%s/%.16s", pid, file);
  return used < sizeof text && write(open(path, O_WRONLY), text, used) == (ssize_t)used;
}

/*
 * Forks a helper that writes the ID ranges in `list` to one of this process's ID maps. If word[0] is an absolute path,
 * the helper runs that program (newuidmap or newgidmap). Otherwise word[0] names the file in /proc/PID to write.
 */
static void step_mapper(char **word, char **list, size_t count) {
  char go, pid[16];
  char **arguments = calloc(count + 3, sizeof *arguments);
  if (arguments == NULL || mapper_count == MOST_MAPPERS) fail("too many ID maps");
  if (gate[0] < 0 && pipe2(gate, O_CLOEXEC) < 0) fail_errno("pipe");
  snprintf(pid, sizeof pid, "%d", getpid());
  arguments[0] = word[0];
  arguments[1] = pid;
  memcpy(arguments + 2, list, count * sizeof *arguments);
  pid_t child = fork();
  if (child < 0) fail_errno("fork");
  if (child == 0) {
    close(gate[1]);
    if (read(gate[0], &go, 1) != 1) _exit(127);
    if (word[0][0] != '/') _exit(!write_map(pid, word[0], list, count));
    execv(word[0], arguments);
    _exit(127);
  }
  free(arguments);
  mappers[mapper_count++] = child;
}

static void step_mapped(void) {
  for (int i = 0; i < mapper_count; i++)
    if (write(gate[1], "g", 1) != 1) fail_errno("pipe");
  for (int i = 0; i < mapper_count; i++) {
    int status;
    while (waitpid(mappers[i], &status, 0) < 0)
      if (errno != EINTR) fail_errno("newuidmap");
    if (status != 0) fail("newuidmap or newgidmap could not map the subordinate IDs of this user");
  }
  close(gate[0]);
  close(gate[1]);
}

/*
 * Creates the staging directory, a tmpfs with these entries:
 * - `m` is the mount point of the container's root.
 * - `d` and `f` are temporary mount points for a directory and a file (see put_in_place).
 * - `l` holds symlinks to the overlays' lower layers.
 * - `u` and `w` hold the overlays' upper and work directories.
 *
 * If the argument names a directory, `u` and `w` are symlinks into it. If it is empty, they stay in memory.
 */
static void step_stage(char **word) {
  if (mkdir("root", 0700) < 0 && errno != EEXIST) fail_errno("root");
  if (mount("tmpfs", "root", "tmpfs", 0, "mode=755") < 0) fail_errno("root");
  if (chdir("root") < 0) fail_errno("root");
  for (const char *name = "mdulw"; *name != 0; name++) {
    char own[] = {*name, 0}, outside[PATH_MAX];
    snprintf(outside, sizeof outside, "%s/%s", word[0], own);
    int made = word[0][0] != 0 && strchr("uw", *name) != NULL ? symlink(outside, own) : mkdir(own, 0755);
    if (made < 0) fail_errno("root");
  }
  int file = open("f", O_CREAT | O_WRONLY | O_CLOEXEC, 0644);
  stage = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (file < 0 || stage < 0) fail_errno("root");
  close(file);
}

/* Creates an entry in an overlay's upper layer before the overlay is mounted. */
static void step_upper(char **word) {
  int upper = openat(stage, "u", O_PATH | O_DIRECTORY | O_CLOEXEC);
  int made = resolve(upper, word[0], word[1][0], word[1][0] == MAKE_FILE ? 0644 : 0755, 1);
  if (made < 0) fail_errno(word[0]);
  close(made);
  close(upper);
}

/*
 * Mounts an overlay of the `lower` layers. The arguments are:
 * 0. a name for the overlay's directories in the staging directory
 * 1. the target path
 * 2. extra mount options
 * 3. "1" to fall back to a read-only bind mount of lower[0] if the overlay fails
 * 4. flag letters (see mount_flags)
 *
 * Layers are referenced through short symlinks, because the mount options must fit in one memory page.
 */
static void step_overlay(char **word, char **lower, size_t count) {
  char name[64], options[4096];
  const char *id = word[0];
  struct stat info;
  snprintf(name, sizeof name, "l/%.32s", id);
  mkdir(name, 0755);
  int links = open(name, O_PATH | O_DIRECTORY | O_CLOEXEC);
  size_t used = (size_t)snprintf(options, sizeof options, "upperdir=../../u/%.32s,workdir=../../w/%.32s%s%.64s,lowerdir=", id,
                                 id, word[2][0] == 0 ? "" : ",", word[2]);
  if (count > 500) fail("the image has %zu layers, and overlayfs takes at most 500", count);
  for (size_t i = 0; i < count; i++) {
    char number[16];
    snprintf(number, sizeof number, "%zx", i);
    if (symlinkat(lower[i], links, number) < 0) fail_errno(lower[i]);
    used += (size_t)snprintf(options + used, sizeof options - used, "%s%s", i == 0 ? "" : ":", number);
  }
  snprintf(name, sizeof name, "w/%.32s", id);
  mkdir(name, 0755);
  snprintf(name, sizeof name, "u/%.32s", id);
  mkdir(name, 0755);
  /*
   * Copy the owner and mode of the top lower layer to the upper directory. overlayfs takes the attributes of its root
   * from the upper directory, so they would otherwise be lost.
   */
  if (count > 0 && stat(lower[0], &info) == 0 && chown(name, info.st_uid, info.st_gid) == 0)
    chmod(name, info.st_mode & 07777);
  int target = inside(word[1], MAKE_DIRECTORY, 0755);
  if (fchdir(links) < 0) fail_errno("layers");
  int mounted = mount("overlay", "../../d", "overlay", mount_flags(word[4]), options);
  if (mounted < 0 && word[3][0] == '1' && mount(lower[0], "../../d", NULL, MS_BIND | MS_REC, NULL) == 0)
    mounted = restrict_tree("../../d", MS_RDONLY | MS_NODEV);
  if (mounted < 0) fail("cannot mount an overlay of %zu layers at %s: %s", count, word[1], reason(errno));
  if (fchdir(stage) < 0) fail_errno("layers");
  close(links);
  put_in_place("d", target, "k");
}

static void step_mount(char **word) {
  unsigned long flags = mount_flags(word[2]);
  int target = inside(word[1], MAKE_DIRECTORY, 0755);
  if (stage < 0) {
    if (fchdir(target) < 0 || mount(word[0], ".", word[0], flags, word[3]) < 0 || chdir("/") < 0) fail_errno(word[1]);
    close(target);
    return;
  }
  if (mount(word[0], "d", word[0], flags, word[3]) < 0) {
    if (strchr(word[2], 'o')) return;
    fail_errno(word[1]);
  }
  put_in_place("d", target, word[2]);
}

/*
 * Creates a bind mount. The arguments are the source, a subpath that must stay inside the source, the target, and flag
 * letters: r (read-only), d (nodev), s (nosuid), k (read-only after `seal`), o (the source is optional).
 */
static void step_bind(char **word) {
  struct stat info;
  int source = open(word[0], O_PATH | O_CLOEXEC);
  if (source >= 0 && word[1][0] != 0) {
    int below = resolve(source, word[1], MAKE_NOTHING, 0, 1);
    close(source);
    source = below;
  }
  if (source < 0 || fstat(source, &info) < 0) {
    if (strchr(word[3], 'o')) return;
    fail_errno(word[0]);
  }
  int directory = S_ISDIR(info.st_mode);
  const char *at = directory ? "d" : "f";
  int target = inside(word[2], directory ? MAKE_DIRECTORY : MAKE_FILE, directory ? 0755 : 0644);
  if (mount(by_number(source), at, NULL, MS_BIND | MS_REC, NULL) < 0) fail_errno(word[0]);
  if (strchr(word[3], 'd') && restrict_tree(at, MS_NODEV) < 0) fail_errno(word[2]);
  if (strchr(word[3], 's') && restrict_mount(at, MS_NOSUID) < 0) fail_errno(word[2]);
  if (strchr(word[3], 'r') && make_read_only(at) < 0) fail_errno(word[2]);
  close(source);
  put_in_place(at, target, word[3]);
}

/* Sets the mode, owner and group of an existing path. An owner or group of -1 is left unchanged. */
static void step_own(char **word) {
  int place = inside(word[0], MAKE_NOTHING, 0);
  if (chown(by_number(place), (uid_t)number(word[2], 10), (gid_t)number(word[3], 10)) < 0 ||
      chmod(by_number(place), (mode_t)number(word[1], 8)) < 0)
    fail_errno(word[0]);
  close(place);
}

static void step_write(char **word) {
  int place = inside(word[0], MAKE_FILE, 0644);
  int fd = open(by_number(place), O_WRONLY | O_TRUNC | O_CLOEXEC);
  size_t length = strlen(word[2]);
  if (fd < 0 || write(fd, word[2], length) != (ssize_t)length || fchmod(fd, (mode_t)number(word[1], 8)) < 0)
    fail_errno(word[0]);
  close(fd);
  close(place);
}

static void step_link(char **word) {
  char parent[PATH_MAX];
  snprintf(parent, sizeof parent, "%s", word[1]);
  char *slash = strrchr(parent, '/');
  if (slash == NULL) fail("%s: not a path", word[1]);
  *slash = 0;
  int directory = inside(parent, MAKE_DIRECTORY, 0755);
  if (symlinkat(word[0], directory, slash + 1) < 0 && errno != EEXIST) fail_errno(word[1]);
  close(directory);
}

/* Hides a lower layer's file from the container. */
static void step_remove(char **word) {
  char parent[PATH_MAX];
  snprintf(parent, sizeof parent, "%s", word[0]);
  char *slash = strrchr(parent, '/');
  if (slash == NULL) fail("%s: not a path", word[0]);
  *slash = 0;
  int root = open_root();
  int directory = resolve(root, parent, MAKE_NOTHING, 0, 0);
  close(root);
  if (directory < 0) return;
  if (unlinkat(directory, slash + 1, 0) < 0 && errno != ENOENT) fail_errno(word[0]);
  close(directory);
}

/* Bind-mounts a namespace onto a new file, so that it outlives this process. */
static void step_keep(char **word) {
  char path[64];
  snprintf(path, sizeof path, "/proc/self/ns/%.16s", word[0]);
  close(open(word[1], O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
  if (mount(path, word[1], NULL, MS_BIND, NULL) < 0) fail_errno(word[1]);
}

static void step_seal(void) {
  for (int i = 0; i < sealed_count; i++)
    if (make_read_only(by_number(sealed[i])) < 0) fail_errno("read-only root");
}

/*
 * Switches to the container's root and unmounts the old one. pivot_root(".", ".") stacks the two roots, so the old root
 * never appears in a directory of the container.
 */
static void step_pivot(void) {
  int root = open_root();
  if (fchdir(root) < 0 || syscall(SYS_pivot_root, ".", ".") < 0) fail_errno("pivot_root");
  if (umount2(".", MNT_DETACH) < 0 || chdir("/") < 0) fail_errno("unmount the old root");
  while (sealed_count > 0) close(sealed[--sealed_count]);
  close(root);
  close(stage);
  stage = -1;
}

/*
 * Forks the container's first process, sends its PID to the shim, and exits. CLONE_PARENT makes the new process a child
 * of the shim. The new process waits until the shim has recorded the PID, then runs the remaining steps.
 */
static void step_init(void) {
  char text[16];
  pid_t child = (pid_t)syscall(SYS_clone, CLONE_PARENT | SIGCHLD, 0, 0, 0, 0);
  if (child < 0) fail_errno("start the container process");
  if (child > 0) {
    send_sync('p', &child, sizeof child, &mounts, mounts >= 0);
    _exit(0);
  }
  prctl(PR_SET_DUMPABLE, 0);
  if (receive_sync(text, sizeof text, NULL) < 1 || text[0] != 'g') _exit(71);
  setsid();
  /* Join a new session keyring (KEYCTL_JOIN_SESSION_KEYRING), so that containers do not get the keys of Perdure's user. */
  syscall(SYS_keyctl, 1, NULL);
}

static void step_mask(char **word) {
  struct stat info;
  if (stat(word[0], &info) < 0) return;
  int masked = S_ISDIR(info.st_mode) ? mount("tmpfs", word[0], "tmpfs", MS_RDONLY, "size=0")
                                     : mount("/dev/null", word[0], NULL, MS_BIND, NULL);
  if (masked < 0) fail_errno(word[0]);
}

static void step_read_only(char **word) {
  struct stat info;
  if (stat(word[0], &info) < 0) return;
  if (mount(word[0], word[0], NULL, MS_BIND | MS_REC, NULL) < 0 || make_read_only(word[0]) < 0) fail_errno(word[0]);
}

/* Allocates the container's terminal and sends the master side to the shim. */
static void step_terminal(char **word) {
  char path[32];
  unsigned int index = 0;
  int unlocked = 0;
  int master = open("/dev/pts/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC | O_NOFOLLOW);
  struct stat info;
  if (master < 0 || fstat(master, &info) < 0 || !S_ISCHR(info.st_mode) || ioctl(master, TIOCSPTLCK, &unlocked) < 0 ||
      ioctl(master, TIOCGPTN, &index) < 0)
    fail_errno("terminal");
  snprintf(path, sizeof path, "/dev/pts/%u", index);
  int inner = ioctl(master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
  if (inner < 0) inner = open(path, O_RDWR | O_NOCTTY | O_CLOEXEC | O_NOFOLLOW);
  if (inner < 0) fail_errno("terminal");
  if (fchown(inner, (uid_t)number(word[0], 10), (gid_t)-1) < 0 && errno != EPERM && errno != EINVAL) fail_errno("terminal");
  send_sync('t', "", 0, (int[]){master, inner}, 2);
  if (word[1][0] == '1') {
    close(open("/dev/console", O_CREAT | O_WRONLY | O_CLOEXEC | O_NOCTTY, 0600));
    if (mount(path, "/dev/console", NULL, MS_BIND, NULL) < 0) fail_errno("/dev/console");
  }
  close(master);
  for (int i = 0; i < 3; i++) supervisor.inner[i] = inner;
  if (ioctl(inner, TIOCSCTTY, 0) < 0) fail_errno("terminal");
}

static void step_chdir(char **word) {
  int place = inside(word[0], MAKE_NOTHING, 0);
  if (fchdir(place) < 0) fail_errno(word[0]);
  close(place);
}

static void step_user(char **word, char **list, size_t count) {
  uid = (uid_t)number(word[0], 10);
  gid = (gid_t)number(word[1], 10);
  if (count > MOST_GROUPS) fail("too many groups");
  group_count = (int)count;
  for (size_t i = 0; i < count; i++) groups[i] = (gid_t)number(list[i], 10);
}

/* Switches to the user and privileges with which the container's command runs. */
static void become_user(void) {
  struct __user_cap_header_struct head = {_LINUX_CAPABILITY_VERSION_3, 0};
  struct __user_cap_data_struct sets[2];
  int listener = address == NULL ? -1 : hold_addresses();
  if (listener >= 0) {
    send_sync('b', address, strlen(address), &listener, 1);
    close(listener);
  }
  for (int one = 0; one < 64 && prctl(PR_CAPBSET_READ, one) >= 0; one++)
    if (!(capabilities >> one & 1) && prctl(PR_CAPBSET_DROP, one) < 0) fail_errno("capabilities");
  /*
   * Switch IDs only if there was a `user` step. Rootless containers omit that step: their user namespace may have just
   * one mapped user, and setgroups would then fail.
   */
  if (group_count >= 0) {
    if (setgroups((size_t)group_count, groups) < 0) fail_errno("groups");
    if (setresgid(gid, gid, gid) < 0 || setresuid(uid, uid, uid) < 0) fail_errno("user");
  }
  if (syscall(SYS_capget, &head, sets) < 0) fail_errno("capabilities");
  for (int i = 0; i < 2; i++) {
    sets[i].permitted &= (uint32_t)(capabilities >> (32 * i));
    sets[i].effective = sets[i].permitted;
    sets[i].inheritable = 0;
  }
  prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
  if (syscall(SYS_capset, &head, sets) < 0) fail_errno("capabilities");
  if (no_new_privileges && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) fail_errno("no_new_privs");
  /* Exit with the shim: without it, nothing would read the container's output or record its exit code. */
  prctl(PR_SET_PDEATHSIG, SIGKILL);
}

static void take_streams(void) {
  for (int i = 0; i < 3; i++) {
    int fd = supervisor.inner[i];
    if (fd < 0) fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (fd < 0 || dup2(fd, i) < 0) fail_errno("/dev/null");
  }
}

static int is_program(const char *path) {
  struct stat info;
  return stat(path, &info) == 0 && S_ISREG(info.st_mode) && access(path, X_OK) == 0;
}

static void __attribute__((noreturn)) step_exec(char **list, size_t count) {
  extern char **environ;
  static char path[PATH_MAX];
  sigset_t none;
  if (count == 0) fail("no command specified");
  const char *name = list[0];
  /* execve needs a NULL-terminated list. The slot after the list is free, because `exec` is always the last step. */
  list[count] = NULL;
  take_streams();
  become_user();
  label = "";
  if (strchr(name, '/') != NULL) {
    struct stat info;
    if (stat(name, &info) < 0) fail("exec: \"%s\": stat %s: %s", name, name, reason(errno));
    snprintf(path, sizeof path, "%s", name);
  } else {
    const char *folder = getenv("PATH");
    path[0] = 0;
    while (folder != NULL && *folder != 0) {
      size_t length = strcspn(folder, ":");
      if (length > 0) snprintf(path, sizeof path, "%.*s/%s", (int)length, folder, name);
      if (length > 0 && is_program(path)) break;
      path[0] = 0;
      folder += length + (folder[length] == ':');
    }
    if (path[0] == 0) fail("exec: \"%s\": executable file not found in $PATH", name);
  }
  for (int one = 1; one < NSIG; one++) signal(one, SIG_DFL);
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  umask(022);
  send_sync('x', "", 0, NULL, 0);
  execve(path, list, environ);
  /*
   * The interpreter is missing, or the binary format is unsupported. As with runc, the container counts as started and
   * logs the error.
   */
  if (errno == ENOENT || errno == ENOEXEC) {
    dprintf(STDERR_FILENO, "exec %s: %s\n", path, reason(errno));
    _exit(1);
  }
  fail("exec: \"%s\": %s", name, reason(errno));
}

/*
 * Runs as PID 1 of a pod's shared PID namespace, and reaps orphans. Processes in the pod cannot kill it: the kernel
 * delivers their signals to PID 1 only if it has a handler, and this process installs none.
 */
static void __attribute__((noreturn)) step_wait(void) {
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  /*
   * Make this process dumpable again, so that containers can open /proc/PID/ns to join its namespaces. That is safe,
   * because this process holds nothing else worth protecting.
   */
  prctl(PR_SET_DUMPABLE, 1);
  send_sync('x', "", 0, NULL, 0);
  close(supervisor.sync);
  for (;;) {
    int got;
    sigwait(&child, &got);
    while (waitpid(-1, NULL, WNOHANG) > 0) continue;
  }
}

void run_steps(struct words *steps) {
  extern char **environ;
  uid_t outer_uid = geteuid();
  gid_t outer_gid = getegid();
  while (steps->at < steps->count) {
    int has_list;
    const char *step = steps->word[steps->at++];
    char **word = steps->word + steps->at;
    steps->at += (size_t)arity(step, &has_list);
    size_t count = has_list ? number(steps->word[steps->at++], 10) : 0;
    char **list = steps->word + steps->at;
    steps->at += count;
#define IS(name) (strcmp(step, name) == 0)
    if (IS("log")) open_log(word[0], (off_t)strtoll(word[1], NULL, 10), (int)number(word[2], 10));
    else if (IS("pipes")) step_pipes(word);
    else if (IS("listen")) step_listen();
    else if (IS("files")) supervisor.files = 1 + (int)number(word[0], 10);
    else if (IS("control")) supervisor.control = 3;
    else if (IS("fork")) step_fork();
    else if (IS("label")) label = word[0];
    else if (IS("cgroup")) {
      if (cgroup_count == MOST_CGROUPS) fail("too many cgroups");
      cgroups[cgroup_count++] = word[0];
    } else if (IS("grouped")) step_grouped();
    else if (IS("join")) step_join(word);
    else if (IS("enter")) step_enter(word, list, count);
    else if (IS("unshare")) step_unshare(word);
    else if (IS("map")) step_map(word, outer_uid, outer_gid);
    else if (IS("mapper")) step_mapper(word, list, count);
    else if (IS("mapped")) step_mapped();
    else if (IS("stage")) step_stage(word);
    else if (IS("upper")) step_upper(word);
    else if (IS("overlay")) step_overlay(word, list, count);
    else if (IS("mkdir")) close(inside(word[0], MAKE_DIRECTORY, (mode_t)number(word[1], 8)));
    else if (IS("own")) step_own(word);
    else if (IS("mount")) step_mount(word);
    else if (IS("bind")) step_bind(word);
    else if (IS("write")) step_write(word);
    else if (IS("link")) step_link(word);
    else if (IS("remove")) step_remove(word);
    else if (IS("keep")) step_keep(word);
    else if (IS("seal")) step_seal();
    else if (IS("pivot")) step_pivot();
    else if (IS("init")) step_init();
    else if (IS("unmount")) umount2(word[0], MNT_DETACH), rmdir(word[0]);
    else if (IS("hostname")) {
      if (sethostname(word[0], strlen(word[0])) < 0) fail_errno("hostname");
    } else if (IS("sysctl")) {
      char path[512];
      snprintf(path, sizeof path, "/proc/sys/%s", word[0]);
      write_to(path, word[1]);
    } else if (IS("readonly")) step_read_only(word);
    else if (IS("mask")) step_mask(word);
    else if (IS("terminal")) step_terminal(word);
    else if (IS("chdir")) step_chdir(word);
    else if (IS("user")) step_user(word, list, count);
    else if (IS("rights")) {
      capabilities = strtoull(word[0], NULL, 16);
      no_new_privileges = word[1][0] == '1';
    } else if (IS("address")) address = word[0];
    else if (IS("env")) {
      /* `environ` must end with NULL. Use a copy, because a NULL after `list` would overwrite the next step. */
      environ = calloc(count + 1, sizeof *environ);
      if (environ == NULL) fail_errno("env");
      memcpy(environ, list, count * sizeof *environ);
    } else if (IS("exec")) step_exec(list, count);
    else if (IS("wait")) step_wait();
    else if (IS("unpack")) unpack(word[0], word[1][0] == '1');
    else if (IS("sync")) sync_folder(word[0]);
    else if (IS("delete")) delete_tree(word[0]);
    else if (IS("give")) give(word[0], word[1], list, count);
    else if (IS("pass")) {
      uint32_t who[4];
      for (int i = 0; i < 4; i++) who[i] = (uint32_t)number(word[1 + i], 10);
      pass(word[0], who, who + 2);
    } else if (IS("run")) {
      /* Runs a host binary as the last step. */
      sigset_t none;
      sigemptyset(&none);
      sigprocmask(SIG_SETMASK, &none, NULL);
      signal(SIGPIPE, SIG_DFL);
      list[count] = NULL;
      execvp(list[0], list);
      fail_errno(list[0]);
    }
    else if (IS("done")) exit(0);
  }
  fail("the configuration has no final step");
}
