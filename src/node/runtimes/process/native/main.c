#include "shim.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef SOURCE_HASH
#define SOURCE_HASH "none"
#endif
#ifndef MFD_EXEC
#define MFD_EXEC 0x0010U
#endif

/*
 * Re-executes the shim from an immutable copy in memory. Otherwise a container could overwrite the shim's binary
 * through /proc/PID/exe, and Perdure would run the modified binary for the next container (CVE-2019-5736).
 */
static void become_copy(char **argv) {
  char self[32] = "";
  char *none[] = {NULL};
  if (readlink("/proc/self/exe", self, sizeof self - 1) > 0 && strncmp(self, "/memfd:", 7) == 0) return;
  int from = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
  struct stat info;
  if (from < 0 || fstat(from, &info) < 0) _exit(70);
  /* Older kernels reject MFD_EXEC, but behave as if it were set. */
  int copy = (int)syscall(SYS_memfd_create, "perdure-shim", MFD_CLOEXEC | MFD_ALLOW_SEALING | MFD_EXEC);
  if (copy < 0) copy = (int)syscall(SYS_memfd_create, "perdure-shim", MFD_CLOEXEC | MFD_ALLOW_SEALING);
  if (copy < 0) _exit(70);
  for (off_t at = 0; at < info.st_size;)
    if (sendfile(copy, from, &at, (size_t)(info.st_size - at)) <= 0) _exit(70);
  if (fcntl(copy, F_ADD_SEALS, F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE) < 0) _exit(70);
  syscall(SYS_execveat, copy, "", argv, none, AT_EMPTY_PATH);
  _exit(70);
}

/* Containers must not inherit Perdure's descriptors. LMDB, for example, opens the store without close-on-exec. */
static void close_inherited(int last_wanted) {
  DIR *open_files = opendir("/proc/self/fd");
  if (open_files == NULL) _exit(70);
  for (struct dirent *one; (one = readdir(open_files)) != NULL;) {
    int fd = atoi(one->d_name);
    if (fd > last_wanted && fd != dirfd(open_files)) close(fd);
  }
  closedir(open_files);
}

/* Prints whether each configuration on standard input is valid. Used by the parser's tests. */
static int check(void) {
  struct words steps;
  int found;
  while ((found = read_config(0, &steps)) != 0) {
    int valid = found > 0 && is_valid(&steps);
    if (write(1, valid ? "1" : "0", 1) != 1 || found < 0) break;
  }
  return 0;
}

int main(int argc, char **argv) {
  if (argc == 2 && strcmp(argv[1], "version") == 0) return puts(SOURCE_HASH) < 0;
  if (argc == 2 && strcmp(argv[1], "check") == 0) return check();
  if (argc > 2) {
    close_inherited(STDERR_FILENO);
    if (argc == 5 && strcmp(argv[1], "egress") == 0) {
      signal(SIGPIPE, SIG_IGN);
      return relay_egress(argv[2], atoi(argv[3]), argv[4]);
    }
    return run_fault(argc - 1, argv + 1);
  }
  /* `try` reads its steps from standard input and prints any error. */
  int trial = argc == 2 && strcmp(argv[1], "try") == 0;
  if (argc != 2 || (!trial && strcmp(argv[1], "run") != 0)) return 64;
  become_copy(argv);
  close_inherited(trial ? STDERR_FILENO : CONFIG);
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, NULL);
  signal(SIGPIPE, SIG_IGN);
  umask(0);
  struct words steps;
  if (read_config(trial ? 0 : CONFIG, &steps) != 1 || !is_valid(&steps)) return 65;
  run_steps(&steps);
}
