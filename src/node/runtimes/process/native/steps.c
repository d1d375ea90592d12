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

/* What failures are reported as; the steps say. */
static const char *label = "";
/* The directory a container's root is built in, on a file system of its own; -1: the root is our own. */
static int stage = -1;
static int sealed[MOST_SEALED];
static int sealed_count;
static uid_t uid;
static gid_t gid;
static gid_t groups[MOST_GROUPS];
static int group_count = -1;
static unsigned long long capabilities = ~0ull;
static int no_new_privileges;
/* Of the pod, where its network is the machine's. */
static const char *address;
#define MOST_CGROUPS 8
/* Files that take the numbers of processes. */
static const char *cgroups[MOST_CGROUPS];
static int cgroup_count;
/* The mount namespace of the container, where the shim has to hold it; -1: it need not. */
static int mounts = -1;

/* Errors read as container engines write them: in lower case. */
static const char *reason(int error) {
  static char text[128];
  snprintf(text, sizeof text, "%s", strerror(error));
  text[0] = (char)tolower((unsigned char)text[0]);
  return text;
}

static void __attribute__((noreturn)) give_up(const char *what) {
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

/* The root of the container: what is mounted there now. */
static int open_root(void) {
  int fd = stage < 0 ? open("/", O_PATH | O_DIRECTORY | O_CLOEXEC) : openat(stage, "m", O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) give_up("the root of the container");
  return fd;
}

static int inside(const char *path, int make, mode_t mode) {
  int root = open_root();
  int fd = resolve(root, path, make, mode, 0);
  if (fd < 0) give_up(path);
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

/* Adds flags to a mount that stays all it is otherwise: in a user namespace none can be taken away. */
static int restrict_mount(const char *path, unsigned long flags) {
  struct statfs info;
  if (statfs(path, &info) < 0) return -1;
  /* ST_RDONLY, ST_NOSUID, ST_NODEV, ST_NOEXEC, ST_NOATIME, ST_NODIRATIME and ST_RELATIME of statfs(2). */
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

/* With all that is mounted below, where the kernel can (5.12). */
static int restrict_tree(const char *path, unsigned long flags) {
  struct {
    uint64_t set, clear, propagation, user_namespace;
  } change = {(flags & MS_RDONLY ? 1 : 0) | (flags & MS_NODEV ? 4 : 0), 0, 0, 0};
  if (syscall(442 /* mount_setattr */, AT_FDCWD, path, 0x8000 /* AT_RECURSIVE */, &change, sizeof change) == 0) return 0;
  return restrict_mount(path, flags);
}

/*
 * Everything is mounted where nobody else can reach it, made what it has to be, and then moved to its place: its path is
 * looked up once. `from` is a name in the stage.
 */
static void put_in_place(const char *from, int target, const char *letters) {
  int made = openat(stage, from, O_PATH | O_CLOEXEC);
  if (made < 0) give_up(from);
  if (strchr(letters, 'k')) {
    if (sealed_count == MOST_SEALED) fail("too many mounts");
    sealed[sealed_count++] = made;
  }
  if (mount(by_number(made), by_number(target), NULL, MS_MOVE, NULL) < 0) give_up("moving a mount to its place");
  if (!strchr(letters, 'k')) close(made);
  close(target);
}

static void write_to(const char *path, const char *text) {
  int fd = open(path, O_WRONLY | O_CLOEXEC);
  if (fd < 0 || write(fd, text, strlen(text)) < 0) give_up(path);
  close(fd);
}

static void step_pipes(char **word) {
  uid_t owner = (uid_t)number(word[0], 10);
  gid_t group = (gid_t)number(word[1], 10);
  int input[2], output[2];
  for (int stream = STDOUT; stream <= STDERR; stream++) {
    if (pipe2(output, O_CLOEXEC) < 0) give_up("pipe");
    supervisor.output[stream] = output[0];
    supervisor.inner[1 + stream] = output[1];
    /*
     * It is opened again by /dev/stdout, by its user and by those the program changes to. Without root it is its user's
     * already.
     */
    if (fchown(output[1], owner, group) < 0 && errno != EPERM && errno != EINVAL) give_up("standard output");
    fchmod(output[1], 0622);
  }
  if (word[2][0] == '0') return;
  if (pipe2(input, O_CLOEXEC) < 0) give_up("pipe");
  if (fchown(input[0], owner, group) < 0 && errno != EPERM && errno != EINVAL) give_up("standard input");
  fchmod(input[0], 0644);
  supervisor.inner[0] = input[0];
  supervisor.input = input[1];
  supervisor.input_once = word[2][0] == '2';
}

static void step_listen(void) {
  struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "attach"};
  supervisor.listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (bind(supervisor.listener, (struct sockaddr *)&address, sizeof address) < 0 || listen(supervisor.listener, 8) < 0)
    give_up("attach");
}

/*
 * The shim stays behind; what goes on builds the container. Meanwhile the shim puts it into its control groups: that takes
 * the kernel longer than all the rest.
 */
static void step_fork(void) {
  int pair[2];
  if (supervisor.control < 0) close(CONFIG);
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0) give_up("socketpair");
  pid_t child = fork();
  if (child < 0) give_up("fork");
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
      give_up(cgroups[i]);
    }
    close(fd);
  }
  if (cgroup_count > 0) tell('c', "", 0, NULL, 0);
  supervise();
}

/* Waits to be in the control groups, which the first process inherits. */
static void step_grouped(void) {
  char text[16];
  if (cgroup_count > 0 && (hear(text, sizeof text, NULL) < 1 || text[0] != 'c')) _exit(71);
}

static void step_join(char **word) {
  int fd = open(word[0], O_RDONLY | O_CLOEXEC);
  if (fd < 0 || setns(fd, 0) < 0) give_up(word[0]);
  close(fd);
}

/* Several namespaces of one process, which must still be the one that is meant when all of them are open. */
static void step_enter(char **word, char **names, size_t count) {
  char path[64], text[1024];
  int fd[MOST_NAMESPACES];
  if (count > MOST_NAMESPACES) fail("too many namespaces");
  for (size_t i = 0; i < count; i++) {
    snprintf(path, sizeof path, "/proc/%.16s/ns/%.16s", word[0], names[i]);
    fd[i] = open(path, O_RDONLY | O_CLOEXEC);
    if (fd[i] < 0) give_up("the namespaces to join");
  }
  snprintf(path, sizeof path, "/proc/%.16s/stat", word[0]);
  int stat = open(path, O_RDONLY | O_CLOEXEC);
  ssize_t length = stat < 0 ? -1 : read(stat, text, sizeof text - 1);
  if (length <= 0) give_up("the namespaces to join");
  close(stat);
  text[length] = 0;
  char *at = strrchr(text, ')');
  for (int i = 0; at != NULL && i < 20; i++) at = strchr(at + 1, ' ');
  size_t digits = strlen(word[1]);
  if (at == NULL || strncmp(at + 1, word[1], digits) != 0 || at[1 + digits] != ' ') fail("the container has ended");
  for (size_t i = 0; i < count; i++) {
    if (setns(fd[i], 0) < 0) give_up("the namespaces to join");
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
  if (unshare(flags) < 0) give_up("namespaces");
  /* Nothing mounted here shows outside, nor the other way round. */
  if (!(flags & CLONE_NEWNS)) return;
  if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0) give_up("mount namespace");
  if (supervisor.files != WITH_MOUNTS) return;
  mounts = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
  if (mounts < 0) give_up("mount namespace");
}

/* In a user namespace just made we are this user and group, and nobody else is there. */
static void step_map(char **word, uid_t outer_uid, gid_t outer_gid) {
  char line[64];
  write_to("/proc/self/setgroups", "deny");
  snprintf(line, sizeof line, "%s %u 1", word[0], outer_uid);
  write_to("/proc/self/uid_map", line);
  snprintf(line, sizeof line, "%s %u 1", word[1], outer_gid);
  write_to("/proc/self/gid_map", line);
}

/* Programs that may write the maps of our next namespace. They do so from outside, and begin when each gets a byte. */
#define MOST_MAPPERS 2
static int gate[2] = {-1, -1};
static pid_t mappers[MOST_MAPPERS];
static int mapper_count;

/* Root of a user namespace needs no program to hand its own IDs on. */
static int write_map(const char *pid, const char *file, char **list, size_t count) {
  char path[64], text[4096];
  size_t used = 0;
  for (size_t i = 0; i < count && used < sizeof text; i++)
    used += (size_t)snprintf(text + used, sizeof text - used, "%s%c", list[i], i % 3 == 2 ? '\n' : ' ');
  snprintf(path, sizeof path, "/proc/%s/%.16s", pid, file);
  return used < sizeof text && write(open(path, O_WRONLY), text, used) == (ssize_t)used;
}

/* It is called as `program PID lines…`. A name that is no path is that of the map in /proc/PID, which we write ourselves. */
static void step_mapper(char **word, char **list, size_t count) {
  char go, pid[16];
  char **arguments = calloc(count + 3, sizeof *arguments);
  if (arguments == NULL || mapper_count == MOST_MAPPERS) fail("too many maps");
  if (gate[0] < 0 && pipe2(gate, O_CLOEXEC) < 0) give_up("pipe");
  snprintf(pid, sizeof pid, "%d", getpid());
  arguments[0] = word[0];
  arguments[1] = pid;
  memcpy(arguments + 2, list, count * sizeof *arguments);
  pid_t child = fork();
  if (child < 0) give_up("fork");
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
    if (write(gate[1], "g", 1) != 1) give_up("pipe");
  for (int i = 0; i < mapper_count; i++) {
    int status;
    while (waitpid(mappers[i], &status, 0) < 0)
      if (errno != EINTR) give_up("newuidmap");
    if (status != 0) fail("newuidmap or newgidmap refused the numbers of users that this user has");
  }
  close(gate[0]);
  close(gate[1]);
}

/* The upper layers of overlays go into `u` and `w` of a directory, or with an empty word into memory. */
static void step_stage(char **word) {
  if (mkdir("root", 0700) < 0 && errno != EEXIST) give_up("root");
  if (mount("tmpfs", "root", "tmpfs", 0, "mode=755") < 0) give_up("root");
  if (chdir("root") < 0) give_up("root");
  for (const char *name = "mdulw"; *name != 0; name++) {
    char own[] = {*name, 0}, outside[PATH_MAX];
    snprintf(outside, sizeof outside, "%s/%s", word[0], own);
    int made = word[0][0] != 0 && strchr("uw", *name) != NULL ? symlink(outside, own) : mkdir(own, 0755);
    if (made < 0) give_up("root");
  }
  int file = open("f", O_CREAT | O_WRONLY | O_CLOEXEC, 0644);
  stage = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (file < 0 || stage < 0) give_up("root");
  close(file);
}

/* Something that the upper layer of an overlay has from its start. */
static void step_upper(char **word) {
  int upper = openat(stage, "u", O_PATH | O_DIRECTORY | O_CLOEXEC);
  int made = resolve(upper, word[0], word[1][0], word[1][0] == MAKE_FILE ? 0644 : 0755, 1);
  if (made < 0) give_up(word[0]);
  close(made);
  close(upper);
}

/*
 * Name, where to, options, whether the first layer itself may be shown, read-only, where the kernel takes no overlay on it,
 * and letters of flags. Layers are named by short links, as all options have to fit on one page.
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
    if (symlinkat(lower[i], links, number) < 0) give_up(lower[i]);
    used += (size_t)snprintf(options + used, sizeof options - used, "%s%s", i == 0 ? "" : ":", number);
  }
  snprintf(name, sizeof name, "w/%.32s", id);
  mkdir(name, 0755);
  snprintf(name, sizeof name, "u/%.32s", id);
  mkdir(name, 0755);
  /* The directory itself is the upper layer's. */
  if (count > 0 && stat(lower[0], &info) == 0 && chown(name, info.st_uid, info.st_gid) == 0)
    chmod(name, info.st_mode & 07777);
  int target = inside(word[1], MAKE_DIRECTORY, 0755);
  if (fchdir(links) < 0) give_up("layers");
  int mounted = mount("overlay", "../../d", "overlay", mount_flags(word[4]), options);
  if (mounted < 0 && word[3][0] == '1' && mount(lower[0], "../../d", NULL, MS_BIND | MS_REC, NULL) == 0)
    mounted = restrict_tree("../../d", MS_RDONLY | MS_NODEV);
  if (mounted < 0) fail("cannot mount an overlay of %zu layers at %s: %s", count, word[1], reason(errno));
  if (fchdir(stage) < 0) give_up("layers");
  close(links);
  put_in_place("d", target, "k");
}

static void step_mount(char **word) {
  unsigned long flags = mount_flags(word[2]);
  int target = inside(word[1], MAKE_DIRECTORY, 0755);
  if (stage < 0) {
    if (fchdir(target) < 0 || mount(word[0], ".", word[0], flags, word[3]) < 0 || chdir("/") < 0) give_up(word[1]);
    close(target);
    return;
  }
  if (mount(word[0], "d", word[0], flags, word[3]) < 0) {
    if (strchr(word[2], 'o')) return;
    give_up(word[1]);
  }
  put_in_place("d", target, word[2]);
}

/* Source, a path below it that must not lead out, where to, and letters: r read-only, d without devices, s without setuid, k read-only with `seal`, o may be missing. */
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
    give_up(word[0]);
  }
  int directory = S_ISDIR(info.st_mode);
  const char *at = directory ? "d" : "f";
  int target = inside(word[2], directory ? MAKE_DIRECTORY : MAKE_FILE, directory ? 0755 : 0644);
  if (mount(by_number(source), at, NULL, MS_BIND | MS_REC, NULL) < 0) give_up(word[0]);
  if (strchr(word[3], 'd') && restrict_tree(at, MS_NODEV) < 0) give_up(word[2]);
  if (strchr(word[3], 's') && restrict_mount(at, MS_NOSUID) < 0) give_up(word[2]);
  if (strchr(word[3], 'r') && make_read_only(at) < 0) give_up(word[2]);
  close(source);
  put_in_place(at, target, word[3]);
}

/* Mode, user and group of what is there; -1 leaves one as it is. */
static void step_own(char **word) {
  int place = inside(word[0], MAKE_NOTHING, 0);
  if (chown(by_number(place), (uid_t)number(word[2], 10), (gid_t)number(word[3], 10)) < 0 ||
      chmod(by_number(place), (mode_t)number(word[1], 8)) < 0)
    give_up(word[0]);
  close(place);
}

static void step_write(char **word) {
  int place = inside(word[0], MAKE_FILE, 0644);
  int fd = open(by_number(place), O_WRONLY | O_TRUNC | O_CLOEXEC);
  size_t length = strlen(word[2]);
  if (fd < 0 || write(fd, word[2], length) != (ssize_t)length || fchmod(fd, (mode_t)number(word[1], 8)) < 0)
    give_up(word[0]);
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
  if (symlinkat(word[0], directory, slash + 1) < 0 && errno != EEXIST) give_up(word[1]);
  close(directory);
}

/* A file of a layer below that the container does not have. */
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
  if (unlinkat(directory, slash + 1, 0) < 0 && errno != ENOENT) give_up(word[0]);
  close(directory);
}

/* Makes one of our namespaces outlive us, as a mount on a new file. */
static void step_keep(char **word) {
  char path[64];
  snprintf(path, sizeof path, "/proc/self/ns/%.16s", word[0]);
  close(open(word[1], O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
  if (mount(path, word[1], NULL, MS_BIND, NULL) < 0) give_up(word[1]);
}

static void step_seal(void) {
  for (int i = 0; i < sealed_count; i++)
    if (make_read_only(by_number(sealed[i])) < 0) give_up("read-only root");
}

/* The old root goes with the same breath: at no time has it a name in the new one. */
static void step_pivot(void) {
  int root = open_root();
  if (fchdir(root) < 0 || syscall(SYS_pivot_root, ".", ".") < 0) give_up("pivot_root");
  if (umount2(".", MNT_DETACH) < 0 || chdir("/") < 0) give_up("the old root");
  while (sealed_count > 0) close(sealed[--sealed_count]);
  close(root);
  close(stage);
  stage = -1;
}

/* The first process of the container is the shim's child; it goes on when the shim has written down who it is. */
static void step_init(void) {
  char text[16];
  pid_t child = (pid_t)syscall(SYS_clone, CLONE_PARENT | SIGCHLD, 0, 0, 0, 0);
  if (child < 0) give_up("the first process");
  if (child > 0) {
    tell('p', &child, sizeof child, &mounts, mounts >= 0);
    _exit(0);
  }
  prctl(PR_SET_DUMPABLE, 0);
  if (hear(text, sizeof text, NULL) < 1 || text[0] != 'g') _exit(71);
  setsid();
  /* Keys of whoever started Perdure are not for containers: KEYCTL_JOIN_SESSION_KEYRING, a new one. */
  syscall(SYS_keyctl, 1, NULL);
}

static void step_mask(char **word) {
  struct stat info;
  if (stat(word[0], &info) < 0) return;
  int masked = S_ISDIR(info.st_mode) ? mount("tmpfs", word[0], "tmpfs", MS_RDONLY, "size=0")
                                     : mount("/dev/null", word[0], NULL, MS_BIND, NULL);
  if (masked < 0) give_up(word[0]);
}

static void step_read_only(char **word) {
  struct stat info;
  if (stat(word[0], &info) < 0) return;
  if (mount(word[0], word[0], NULL, MS_BIND | MS_REC, NULL) < 0 || make_read_only(word[0]) < 0) give_up(word[0]);
}

/* A terminal of the container's own; the shim gets the other side. */
static void step_terminal(char **word) {
  char path[32];
  unsigned int index = 0;
  int unlocked = 0;
  int master = open("/dev/pts/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC | O_NOFOLLOW);
  struct stat info;
  if (master < 0 || fstat(master, &info) < 0 || !S_ISCHR(info.st_mode) || ioctl(master, TIOCSPTLCK, &unlocked) < 0 ||
      ioctl(master, TIOCGPTN, &index) < 0)
    give_up("terminal");
  snprintf(path, sizeof path, "/dev/pts/%u", index);
  int inner = ioctl(master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
  if (inner < 0) inner = open(path, O_RDWR | O_NOCTTY | O_CLOEXEC | O_NOFOLLOW);
  if (inner < 0) give_up("terminal");
  if (fchown(inner, (uid_t)number(word[0], 10), (gid_t)-1) < 0 && errno != EPERM && errno != EINVAL) give_up("terminal");
  tell('t', "", 0, (int[]){master, inner}, 2);
  if (word[1][0] == '1') {
    close(open("/dev/console", O_CREAT | O_WRONLY | O_CLOEXEC | O_NOCTTY, 0600));
    if (mount(path, "/dev/console", NULL, MS_BIND, NULL) < 0) give_up("/dev/console");
  }
  close(master);
  for (int i = 0; i < 3; i++) supervisor.inner[i] = inner;
  if (ioctl(inner, TIOCSCTTY, 0) < 0) give_up("terminal");
}

static void step_chdir(char **word) {
  int place = inside(word[0], MAKE_NOTHING, 0);
  if (fchdir(place) < 0) give_up(word[0]);
  close(place);
}

static void step_user(char **word, char **list, size_t count) {
  uid = (uid_t)number(word[0], 10);
  gid = (gid_t)number(word[1], 10);
  if (count > MOST_GROUPS) fail("too many groups");
  group_count = (int)count;
  for (size_t i = 0; i < count; i++) groups[i] = (gid_t)number(list[i], 10);
}

/* From here on the process has what the program gets. */
static void become_user(void) {
  struct __user_cap_header_struct head = {_LINUX_CAPABILITY_VERSION_3, 0};
  struct __user_cap_data_struct sets[2];
  int listener = address == NULL ? -1 : hold_addresses();
  if (listener >= 0) {
    tell('b', address, strlen(address), &listener, 1);
    close(listener);
  }
  for (int one = 0; one < 64 && prctl(PR_CAPBSET_READ, one) >= 0; one++)
    if (!(capabilities >> one & 1) && prctl(PR_CAPBSET_DROP, one) < 0) give_up("capabilities");
  /* Without root a user namespace has one user, whom we are, and its groups can't be set. */
  if (group_count >= 0) {
    if (setgroups((size_t)group_count, groups) < 0) give_up("groups");
    if (setresgid(gid, gid, gid) < 0 || setresuid(uid, uid, uid) < 0) give_up("user");
  }
  if (syscall(SYS_capget, &head, sets) < 0) give_up("capabilities");
  for (int i = 0; i < 2; i++) {
    sets[i].permitted &= (uint32_t)(capabilities >> (32 * i));
    sets[i].effective = sets[i].permitted;
    sets[i].inheritable = 0;
  }
  prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
  if (syscall(SYS_capset, &head, sets) < 0) give_up("capabilities");
  if (no_new_privileges && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) give_up("no_new_privs");
  /* Without its shim nobody would read what it says nor learn how it ended. */
  prctl(PR_SET_PDEATHSIG, SIGKILL);
}

static void take_streams(void) {
  for (int i = 0; i < 3; i++) {
    int fd = supervisor.inner[i];
    if (fd < 0) fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (fd < 0 || dup2(fd, i) < 0) give_up("/dev/null");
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
  /* The word after the last one stands for the end of the list: `exec` is the last step. */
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
  tell('x', "", 0, NULL, 0);
  execve(path, list, environ);
  /* A missing interpreter or a foreign format. With runc the container has started by now, and this is its log. */
  if (errno == ENOENT || errno == ENOEXEC) {
    dprintf(STDERR_FILENO, "exec %s: %s\n", path, reason(errno));
    _exit(1);
  }
  fail("exec: \"%s\": %s", name, reason(errno));
}

/* The first process of a pod whose containers share their processes: without handlers, nobody inside can end it. */
static void __attribute__((noreturn)) step_wait(void) {
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  /* Whoever joins its namespaces has to see them; there is nothing else in it. */
  prctl(PR_SET_DUMPABLE, 1);
  tell('x', "", 0, NULL, 0);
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
      if (cgroup_count == MOST_CGROUPS) fail("too many control groups");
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
      if (sethostname(word[0], strlen(word[0])) < 0) give_up("hostname");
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
      /* Its own array, as the word after the last is the next step. */
      environ = calloc(count + 1, sizeof *environ);
      if (environ == NULL) give_up("env");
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
      /* A program of the machine, as the last step. */
      sigset_t none;
      sigemptyset(&none);
      sigprocmask(SIG_SETMASK, &none, NULL);
      signal(SIGPIPE, SIG_DFL);
      list[count] = NULL;
      execvp(list[0], list);
      give_up(list[0]);
    }
    else if (IS("done")) exit(0);
  }
  fail("the steps have no end");
}
