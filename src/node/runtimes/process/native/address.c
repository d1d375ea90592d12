/*
 * Lets pods that share the host's network use the same port numbers. Each such pod has its own address in 127.0.0.0/8.
 * A bind to 0.0.0.0:80 would take port 80 from all other pods, so the shim binds to the pod's address instead. If the
 * pod then connects to 127.0.0.1:80, the shim redirects that connection too.
 *
 * The shim intercepts bind(2) and connect(2) with seccomp_unotify(2). The kernel suspends each call until a helper
 * process outside the container has handled it.
 */
#include "shim.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/utsname.h>
#include <unistd.h>

#if defined __x86_64__
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined __aarch64__
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#define ARCHITECTURE AUDIT_ARCH_ARM
#endif
#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)
#endif
#define PIDFD_OPEN 434
#define PIDFD_GETFD 438

union address {
  sa_family_t family;
  struct sockaddr any;
  struct sockaddr_in four;
  struct sockaddr_in6 six;
};

/*
 * Whether this is Linux 5.9 or later. Older kernels do not tell the seccomp listener that the container's last process
 * has exited, so the helper process would never exit.
 */
static int kernel_can(void) {
  struct utsname system;
  int major = 0, minor = 0;
  return uname(&system) == 0 && sscanf(system.release, "%d.%d", &major, &minor) == 2 && major * 1000 + minor >= 5009;
}

int hold_addresses(void) {
  struct sock_filter steps[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_bind, 2, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_connect, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
  };
  struct sock_fprog filter = {sizeof steps / sizeof *steps, steps};
  unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER;
  if (!kernel_can()) return -1;
  /*
   * WAIT_KILLABLE_RECV keeps a signal from restarting a call that the helper has already performed. The flag needs
   * Linux 5.19, so retry without it on failure.
   */
  int fd = (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &filter);
  return fd >= 0 ? fd : (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter);
}

/* Duplicates a thread's socket into this process. Returns -1 on failure. */
static int socket_of(uint32_t thread, int fd) {
  char path[32], line[128];
  int process = 0;
  snprintf(path, sizeof path, "/proc/%u/status", thread);
  FILE *status = fopen(path, "re");
  while (status != NULL && fgets(line, sizeof line, status) != NULL)
    if (sscanf(line, "Tgid: %d", &process) == 1) break;
  if (status != NULL) fclose(status);
  int owner = process == 0 ? -1 : (int)syscall(PIDFD_OPEN, process, 0);
  int copy = owner < 0 ? -1 : (int)syscall(PIDFD_GETFD, owner, fd, 0);
  if (owner >= 0) close(owner);
  return copy;
}

static int option(int fd, int level, int name) {
  int value = 0;
  socklen_t length = sizeof value;
  return getsockopt(fd, level, name, &value, &length) < 0 ? -1 : value;
}

/* Points to the IPv4 part of an IPv4 or IPv4-mapped address. Returns NULL for any other address. */
static uint32_t *four_in(union address *asked) {
  if (asked->family == AF_INET) return &asked->four.sin_addr.s_addr;
  return asked->family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&asked->six.sin6_addr) ? &asked->six.sin6_addr.s6_addr32[3] : NULL;
}

static int is_taken(int kind, in_addr_t address, in_port_t port) {
  struct sockaddr_in place = {.sin_family = AF_INET, .sin_port = port, .sin_addr = {address}};
  int probe = socket(AF_INET, kind | SOCK_CLOEXEC, 0);
  int taken = probe >= 0 && bind(probe, (struct sockaddr *)&place, sizeof place) < 0 && errno == EADDRINUSE;
  if (probe >= 0) close(probe);
  return taken;
}

/*
 * Whether the pod itself has bound this port. A host process that listens on 0.0.0.0 would also make the port look
 * taken. To rule that out, check that the port is free on an unrelated loopback address.
 */
static int is_served(int kind, struct in_addr own, in_port_t port) {
  return is_taken(kind, own.s_addr, port) && !is_taken(kind, inet_addr("127.255.255.254"), port);
}

/* Replaces a wildcard address with the pod's address. Returns false if the address is unchanged. */
static int narrow(union address *asked, int fd, struct in_addr own) {
  uint32_t *four = four_in(asked);
  if (four == NULL && IN6_IS_ADDR_UNSPECIFIED(&asked->six.sin6_addr)) {
    if (option(fd, IPPROTO_IPV6, IPV6_V6ONLY) == 1) {
      /*
       * An IPv6-only socket cannot use the pod's IPv4 address. Bind it to an ephemeral port on ::1 instead. The call
       * then succeeds, and the requested port stays free for other pods.
       */
      asked->six.sin6_addr = (struct in6_addr)IN6ADDR_LOOPBACK_INIT;
      asked->six.sin6_port = 0;
      return 1;
    }
    asked->six.sin6_addr.s6_addr32[2] = htonl(0xffff);
    four = &asked->six.sin6_addr.s6_addr32[3];
  }
  if (four == NULL || *four != INADDR_ANY) return 0;
  *four = own.s_addr;
  return 1;
}

static int answer(int listener, const struct seccomp_notif *asked, int error, int as_it_is) {
  struct seccomp_notif_resp say = {
      .id = asked->id, .error = -error, .flags = as_it_is ? SECCOMP_USER_NOTIF_FLAG_CONTINUE : 0};
  return ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &say);
}

static void look_at(int listener, const struct seccomp_notif *asked, struct in_addr own) {
  union address address = {0};
  size_t length = asked->data.args[2] < sizeof address ? (size_t)asked->data.args[2] : sizeof address;
  struct iovec mine = {&address, length}, theirs = {(void *)(uintptr_t)asked->data.args[1], length};
  if (process_vm_readv((pid_t)asked->pid, &mine, 1, &theirs, 1, 0) != (ssize_t)length || length < sizeof address.four ||
      (address.family != AF_INET && (address.family != AF_INET6 || length < sizeof address.six)) || address.four.sin_port == 0) {
    answer(listener, asked, 0, 1);
    return;
  }
  int binds = asked->data.nr == SYS_bind, changed = 0;
  uint32_t *four = four_in(&address);
  int fd = binds || (four != NULL && (*four == htonl(INADDR_LOOPBACK) || *four == INADDR_ANY))
               ? socket_of(asked->pid, (int)asked->data.args[0])
               : -1;
  int kind = fd < 0 ? -1 : option(fd, SOL_SOCKET, SO_TYPE);
  if (kind == SOCK_STREAM || kind == SOCK_DGRAM) {
    if (binds) changed = narrow(&address, fd, own);
    else if (is_served(kind, own, address.four.sin_port)) {
      *four = own.s_addr;
      changed = 1;
    }
  }
  if (!changed) answer(listener, asked, 0, 1);
  else if (binds) answer(listener, asked, bind(fd, &address.any, (socklen_t)length) < 0 ? errno : 0, 0);
  else if (fork() == 0) {
    /* Connect in a child process, so that a blocking connect does not delay other calls. */
    answer(listener, asked, connect(fd, &address.any, (socklen_t)length) < 0 ? errno : 0, 0);
    _exit(0);
  }
  if (fd >= 0) close(fd);
}

void keep_addresses(int listener, const char *own) {
  struct in_addr address;
  if (inet_pton(AF_INET, own, &address) != 1 || fork() != 0) return;
  /* This process can outlive the container and Perdure, so it must not keep their files open. */
  if (dup2(listener, 0) < 0) _exit(70);
  for (int fd = 1; fd < 1024; fd++) close(fd);
  signal(SIGCHLD, SIG_IGN);
  if (chdir("/") < 0) _exit(70);
  for (;;) {
    struct seccomp_notif asked = {0};
    struct pollfd ready = {0, POLLIN, 0};
    if (poll(&ready, 1, -1) < 0 && errno == EINTR) continue;
    if (!(ready.revents & POLLIN)) _exit(0);
    if (ioctl(0, SECCOMP_IOCTL_NOTIF_RECV, &asked) == 0) look_at(0, &asked, address);
  }
}
