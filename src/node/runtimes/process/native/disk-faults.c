/*
 * Injects faults into a volume's file system: `shim disk ACTION DIRECTORY IMAGE`. With a wrong descriptor, an action
 * could shut down, freeze or fill the host's own disk. Every action therefore gets its descriptor from open_volume, and
 * uses no path afterwards.
 */
#include "shim.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/loop.h>
#include <linux/magic.h>
#include <linux/major.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define SHUTDOWN 0x8004587DU
/* With this flag, a file system shutdown flushes neither the data nor the journal. */
#define NO_LOG_FLUSH 2
#define REFUSED 77

static void refuse(const char *why) __attribute__((noreturn));
static void refuse(const char *why) {
  fprintf(stderr, "%s\n", why);
  exit(REFUSED);
}

/* Opens the device node of a block device, and checks that the node really is that device. */
static int open_device(dev_t device) {
  char link[64], target[512], node[600];
  snprintf(link, sizeof link, "/sys/dev/block/%u:%u", major(device), minor(device));
  ssize_t length = readlink(link, target, sizeof target - 1);
  if (length <= 0) refuse("its device is not in /sys/dev/block");
  target[length] = 0;
  const char *name = strrchr(target, '/');
  snprintf(node, sizeof node, "/dev%s", name == NULL ? "" : name);
  struct stat info;
  int fd = open(node, O_RDONLY | O_CLOEXEC);
  if (fd < 0 || fstat(fd, &info) < 0 || !S_ISBLK(info.st_mode) || info.st_rdev != device)
    refuse("its loop device cannot be opened");
  return fd;
}

/*
 * Opens a volume's directory, and exits unless the directory is on a loop device backed by `image`. The check stays
 * valid while the descriptor is open: the descriptor keeps the file system mounted, and the mount keeps the loop device
 * bound to the image.
 */
static int open_volume(const char *directory, const char *image) {
  struct stat volume, file;
  struct statfs type;
  struct loop_info64 loop;
  int fd = open(directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0 || fstat(fd, &volume) < 0) refuse("it cannot be opened as a directory");
  if (major(volume.st_dev) != LOOP_MAJOR) refuse("it is not on a loop device");
  if (fstatfs(fd, &type) < 0 || type.f_type != EXT4_SUPER_MAGIC) refuse("it is not on ext4");
  if (lstat(image, &file) < 0 || !S_ISREG(file.st_mode)) refuse("the volume's image is not a regular file");
  int device = open_device(volume.st_dev);
  if (ioctl(device, LOOP_GET_STATUS64, &loop) < 0) refuse("its loop device has no status");
  close(device);
  if (loop.lo_device != file.st_dev || loop.lo_inode != file.st_ino || loop.lo_offset != 0)
    refuse("its loop device is not backed by the volume's image");
  return fd;
}

/* Opens an unnamed file, which the workload never sees and which is deleted when this process exits. */
static int scratch_file(int volume) { return openat(volume, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600); }

static int freeze(int volume) {
  /* Block signals, so that this process survives to thaw the volume when the fault ends. Only SIGKILL can kill it. */
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, NULL);
  if (ioctl(volume, FIFREEZE, 0) < 0) return complain("freeze");
  hold_until_input_ends();
  return ioctl(volume, FITHAW, 0) < 0 ? complain("thaw") : 0;
}

/* Fills the volume until the fault ends. The blocks are allocated but never written, so they use no host disk space. */
static int fill(int volume) {
  struct statfs space;
  int ballast = scratch_file(volume);
  if (ballast < 0 || fstatfs(volume, &space) < 0) return complain("create the ballast");
  /*
   * Fill the volume, sync it, then fill it again. The sync can free space in two ways. ext4 returns surplus blocks that
   * it reserved for delayed writes, and the journal commit releases the blocks of deleted files.
   */
  off_t size = 0;
  for (int pass = 0; pass < 2; pass++) {
    for (off_t step = (off_t)1 << 30; step >= (off_t)space.f_bsize;) {
      if (fallocate(ballast, 0, size, step) == 0) size += step;
      else if (errno == ENOSPC) step /= 2;
      else return complain("allocate the ballast");
    }
    fsync(ballast);
  }
  hold_until_input_ends();
  return 0;
}

/*
 * Prints "ready", reads a count from standard input, and makes that many synced writes. Then prints the errno (0 on
 * success) and the elapsed milliseconds.
 */
static int write_synced(int volume) {
  static char block[64 * 1024];
  int count = 0;
  print_line("ready");
  if (scanf("%d", &count) != 1) return 64;
  int64_t began = monotonic_us();
  int file = scratch_file(volume), error = file < 0 ? errno : 0;
  for (int done = 0; error == 0 && done < count; done++) {
    ssize_t written = pwrite(file, block, sizeof block, 0);
    if (written >= 0 && written < (ssize_t)sizeof block) error = ENOSPC;
    else if (written < 0 || fdatasync(file) < 0) error = errno;
  }
  printf("%d %lld\n", error, (long long)(monotonic_us() - began) / 1000);
  return 0;
}

int disk_fault(const char *action, const char *directory, const char *image) {
  int volume = open_volume(directory, image);
  uint32_t flags = NO_LOG_FLUSH;
  if (strcmp(action, "shutdown") == 0) return ioctl(volume, SHUTDOWN, &flags) < 0 ? complain("shutdown") : 0;
  if (strcmp(action, "freeze") == 0) return freeze(volume);
  /* EINVAL means that the volume is not frozen. */
  if (strcmp(action, "thaw") == 0) return ioctl(volume, FITHAW, 0) < 0 && errno != EINVAL ? complain("thaw") : 0;
  if (strcmp(action, "fill") == 0) return fill(volume);
  if (strcmp(action, "write") == 0) return write_synced(volume);
  if (strcmp(action, "device") != 0) return 64;
  struct stat info;
  if (fstat(volume, &info) < 0) return complain("stat");
  printf("%u:%u\n", major(info.st_dev), minor(info.st_dev));
  return 0;
}
