#include "shim.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define MOST_CLIENTS 16
/* A client that reads nothing for this long is dropped, so that it stops blocking the container. */
#define PATIENCE_MS 10000
#define EXIT_NOT_STARTED 128

struct supervisor supervisor = {{-1, -1}, -1, 0, {-1, -1, -1}, -1, -1, -1, -1, -1, 0};

/*
 * An attach or exec client. It exchanges frames with the shim. A frame has a type letter, a four-byte little-endian
 * length, and a payload.
 *
 * From the shim: o (stdout), e (stderr), p (PID and start time), x (exit code).
 * From the client: i (input), z (end of input), a (attach to stdin), w (terminal columns and rows, two bytes each).
 */
struct client {
  int fd;
  int has_input;
  unsigned char head[5];
  size_t head_length;
  uint32_t left;
  char waiting[32768];
  size_t length;
  size_t done;
};

static struct client clients[MOST_CLIENTS];
static int client_count;
static pid_t container;
static char start_time[32];
static int about_to_run;
static int has_run;
static char trouble[2048];

void send_sync(char kind, const void *bytes, size_t length, const int *files, int count) {
  char room[CMSG_SPACE(2 * sizeof(int))] = {0};
  struct iovec parts[2] = {{&kind, 1}, {(void *)bytes, length}};
  struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
  if (count > 0) {
    message.msg_control = room;
    message.msg_controllen = CMSG_SPACE((size_t)count * sizeof(int));
    struct cmsghdr *head = CMSG_FIRSTHDR(&message);
    head->cmsg_level = SOL_SOCKET;
    head->cmsg_type = SCM_RIGHTS;
    head->cmsg_len = CMSG_LEN((size_t)count * sizeof(int));
    memcpy(CMSG_DATA(head), files, (size_t)count * sizeof(int));
  }
  while (sendmsg(supervisor.sync, &message, MSG_NOSIGNAL) < 0 && errno == EINTR) continue;
}

ssize_t receive_sync(char *into, size_t most, int *files) {
  char room[CMSG_SPACE(2 * sizeof(int))];
  struct iovec part = {into, most - 1};
  struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = room, .msg_controllen = sizeof room};
  ssize_t length = recvmsg(supervisor.sync, &message, MSG_CMSG_CLOEXEC);
  if (length < 0) return length;
  into[length] = 0;
  for (struct cmsghdr *head = CMSG_FIRSTHDR(&message); head != NULL; head = CMSG_NXTHDR(&message, head)) {
    if (head->cmsg_type != SCM_RIGHTS) continue;
    int got[2] = {-1, -1};
    size_t bytes = head->cmsg_len - CMSG_LEN(0);
    memcpy(got, CMSG_DATA(head), bytes < sizeof got ? bytes : sizeof got);
    for (int i = 0; i < 2; i++) {
      if (files != NULL) files[i] = got[i];
      else if (got[i] >= 0) close(got[i]);
    }
  }
  return length;
}

/* Writes a file atomically. */
static void write_file(const char *name, const char *text) {
  char partial[32];
  snprintf(partial, sizeof partial, "%s.tmp", name);
  int fd = open(partial, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) return;
  ssize_t written = write(fd, text, strlen(text));
  close(fd);
  if (written == (ssize_t)strlen(text)) rename(partial, name);
}

static void put_u32(unsigned char *into, uint32_t number) {
  for (int i = 0; i < 4; i++) into[i] = (unsigned char)(number >> (8 * i));
}

static int wait_for_room(struct client *to);

static int send_all(struct client *to, const void *bytes, size_t length) {
  for (size_t done = 0; done < length;) {
    ssize_t count = send(to->fd, (const char *)bytes + done, length - done, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (count >= 0) {
      done += (size_t)count;
      continue;
    }
    if (errno == EINTR) continue;
    if (errno != EAGAIN || !wait_for_room(to)) return -1;
  }
  return 0;
}

static void close_input(void) {
  if (supervisor.input >= 0) close(supervisor.input);
  supervisor.input = -1;
}

static void drop(int index) {
  struct client *one = &clients[index];
  close(one->fd);
  if (one->has_input && supervisor.input_once) close_input();
  if (one->fd == supervisor.control) {
    supervisor.control = -1;
    if (container > 0) kill(container, SIGKILL);
  }
  client_count--;
  memmove(one, one + 1, (size_t)(client_count - index) * sizeof *one);
}

static void send_frame(char kind, const char *bytes, size_t length) {
  unsigned char head[5] = {(unsigned char)kind};
  put_u32(head + 1, (uint32_t)length);
  for (int i = client_count - 1; i >= 0; i--)
    if (send_all(&clients[i], head, sizeof head) < 0 || send_all(&clients[i], bytes, length) < 0) drop(i);
}

static void add_client(int fd) {
  if (client_count == MOST_CLIENTS) {
    close(fd);
    return;
  }
  clients[client_count++] = (struct client){.fd = fd};
}

static int input_of_container(void) { return supervisor.terminal >= 0 ? supervisor.terminal : supervisor.input; }

/* Forwards as much of a client's input as the container accepts. */
static void pass_input(struct client *from) {
  int fd = input_of_container();
  while (from->done < from->length) {
    ssize_t count = fd < 0 ? -1 : write(fd, from->waiting + from->done, from->length - from->done);
    if (count < 0 && fd >= 0 && errno == EINTR) continue;
    if (count < 0 && fd >= 0 && errno == EAGAIN) return;
    /* The container's stdin is closed or broken, so discard the rest of the input. */
    if (count < 0) break;
    from->done += (size_t)count;
  }
  from->length = from->done = 0;
}

static void obey(struct client *from) {
  char kind = (char)from->head[0];
  if (kind == 'i') {
    pass_input(from);
    return;
  }
  if (kind == 'a') from->has_input = 1;
  if (kind == 'z' && supervisor.terminal < 0 && (supervisor.input_once || from->fd == supervisor.control)) close_input();
  if (kind == 'w' && from->length >= 4 && supervisor.terminal >= 0) {
    const unsigned char *size = (const unsigned char *)from->waiting;
    struct winsize window = {.ws_col = (unsigned short)(size[0] | size[1] << 8),
                             .ws_row = (unsigned short)(size[2] | size[3] << 8)};
    ioctl(supervisor.terminal, TIOCSWINSZ, &window);
  }
  from->length = from->done = 0;
}

/* Reads and handles the next part of a client's frame. Returns false if the client disconnected or sent a bad frame. */
static int listen_to(struct client *from) {
  if (from->head_length < sizeof from->head) {
    ssize_t count = recv(from->fd, from->head + from->head_length, sizeof from->head - from->head_length, MSG_DONTWAIT);
    if (count <= 0) return count < 0 && (errno == EAGAIN || errno == EINTR);
    from->head_length += (size_t)count;
    if (from->head_length < sizeof from->head) return 1;
    from->left = from->head[1] | (uint32_t)from->head[2] << 8 | (uint32_t)from->head[3] << 16 | (uint32_t)from->head[4] << 24;
    if (from->head[0] != 'i' && from->left > 64) return 0;
  } else {
    size_t most = sizeof from->waiting - from->length;
    ssize_t count = recv(from->fd, from->waiting + from->length, from->left < most ? from->left : most, MSG_DONTWAIT);
    if (count <= 0) return count < 0 && (errno == EAGAIN || errno == EINTR);
    from->length += (size_t)count;
    from->left -= (uint32_t)count;
  }
  if (from->left == 0 || from->head[0] == 'i') obey(from);
  if (from->left == 0) from->head_length = 0;
  return 1;
}

/*
 * Waits until a client can take more output. Returns false if the client should be dropped. An attach client gets
 * PATIENCE_MS. An exec client has no time limit, and its input is still forwarded during the wait.
 */
static int wait_for_room(struct client *to) {
  struct pollfd set[2] = {{to->fd, POLLOUT, 0}, {-1, POLLOUT, 0}};
  if (to->fd != supervisor.control) return poll(set, 1, PATIENCE_MS) > 0;
  int has_unwritten = to->length > 0 && to->head[0] == 'i';
  if (has_unwritten) set[1].fd = input_of_container();
  else set[0].events |= POLLIN;
  if (poll(set, 2, -1) < 0) return errno == EINTR;
  if (has_unwritten) pass_input(to);
  return !(set[0].revents & POLLIN) || listen_to(to);
}

/* Forwards the container's output. Returns 0 if none is available now, or -1 at the end of the stream. */
static int carry(int stream) {
  static char chunk[32768];
  int fd = supervisor.terminal >= 0 ? supervisor.terminal : supervisor.output[stream];
  ssize_t count = read(fd, chunk, sizeof chunk);
  if (count < 0 && errno == EINTR) return 1;
  if (count < 0 && errno == EAGAIN) return 0;
  if (count <= 0) return -1;
  log_output(stream, chunk, (size_t)count);
  if (client_count > 0) send_frame(stream == STDOUT ? 'o' : 'e', chunk, (size_t)count);
  return 1;
}

static void carry_rest(void) {
  for (int stream = STDOUT; stream <= STDERR; stream++) {
    if (supervisor.terminal < 0 ? supervisor.output[stream] < 0 : stream == STDERR) continue;
    while (carry(stream) > 0) continue;
  }
}

/*
 * Waits for each client to close its connection, and discards any further input. If the shim closed first with input
 * still unread, the connection would be reset and the client could lose the last output.
 */
static void part(void) {
  static char unread[32768];
  for (int i = 0; i < client_count; i++) shutdown(clients[i].fd, SHUT_WR);
  while (client_count > 0) {
    struct pollfd set[MOST_CLIENTS];
    for (int i = 0; i < client_count; i++) set[i] = (struct pollfd){clients[i].fd, POLLIN, 0};
    int ready = poll(set, (nfds_t)client_count, PATIENCE_MS);
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) return;
    for (int i = client_count - 1; i >= 0; i--) {
      if (set[i].revents == 0 || recv(set[i].fd, unread, sizeof unread, MSG_DONTWAIT) > 0) continue;
      clients[i] = clients[--client_count];
    }
  }
}

static void leave(int code) {
  char text[16];
  snprintf(text, sizeof text, "%d", code);
  carry_rest();
  if (supervisor.files == 0 && !has_run && trouble[0] != 0) {
    strcat(trouble, "\n");
    send_frame('e', trouble, strlen(trouble));
  }
  end_log();
  if (supervisor.files && supervisor.files != START_ONLY) write_file("exit", text);
  send_frame('x', text, strlen(text));
  part();
  exit(0);
}

/* Reads the container's start time (field 22 of /proc/PID/stat). It is used to detect a reused PID. */
static void read_start_time(void) {
  char path[64], text[1024];
  snprintf(path, sizeof path, "/proc/%d/stat", container);
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  ssize_t length = fd < 0 ? -1 : read(fd, text, sizeof text - 1);
  if (fd >= 0) close(fd);
  if (length <= 0) return;
  text[length] = 0;
  char *at = strrchr(text, ')');
  for (int i = 0; at != NULL && i < 20; i++) at = strchr(at + 1, ' ');
  if (at != NULL) sscanf(at, " %31[0-9]", start_time);
}

/* Records the identity of the container's first process on disk, then lets that process continue. */
static void begin(pid_t pid, int mounts) {
  char text[64];
  container = pid;
  read_start_time();
  snprintf(text, sizeof text, "%d %s\n", pid, start_time);
  if (mounts >= 0) write_file("mnt", hold_mounts(mounts));
  if (supervisor.files) {
    write_file("pid", text);
    /*
     * This start can race with a restarted Perdure that wants to cancel it (claimStart in ../container.ts). Both try to
     * create the directory `go`. If Perdure gets there first, the container must not run.
     */
    if (mkdir("go", 0700) < 0) {
      kill(pid, SIGKILL);
      exit(71);
    }
  }
  send_frame('p', text, strlen(text));
  send_sync('g', "", 0, NULL, 0);
}

static void read_container_message(void) {
  char text[sizeof trouble];
  int files[2] = {-1, -1};
  ssize_t length = receive_sync(text, sizeof text, files);
  /*
   * ECONNRESET means that the child exited without reading a message from the shim. Keep the socket open, because the
   * next read can still return the child's last message.
   */
  if (length < 0 && (errno == EINTR || errno == ECONNRESET)) return;
  if (length <= 0) {
    close(supervisor.sync);
    supervisor.sync = -1;
    has_run = about_to_run && trouble[0] == 0;
    if (has_run && supervisor.files) write_file("started", "");
    if (container == 0) {
      if (supervisor.files) write_file("error", trouble[0] == 0 ? "container setup ended unexpectedly" : trouble);
      leave(EXIT_NOT_STARTED);
    }
    return;
  }
  if (text[0] == 'p' && container == 0) {
    pid_t first;
    memcpy(&first, text + 1, sizeof first);
    begin(first, files[0]);
  } else if (text[0] == 't' && supervisor.terminal < 0) {
    supervisor.terminal = files[0];
    supervisor.terminal_inner = files[1];
    fcntl(supervisor.terminal, F_SETFL, O_NONBLOCK);
  } else if (text[0] == 'b') {
    keep_addresses(files[0], text + 1);
    close(files[0]);
  } else if (text[0] == 'x') {
    about_to_run = 1;
  } else if (text[0] == 'f') {
    snprintf(trouble, sizeof trouble, "%.*s", (int)sizeof trouble - 2, text + 1);
    if (supervisor.files) write_file("error", trouble);
  }
}

static void reap_children(void) {
  int status;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    if (pid != container) continue;
    end_leftovers();
    /* The container's last messages may still be unread. */
    while (supervisor.sync >= 0) read_container_message();
    int code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
    leave(has_run ? code : trouble[0] != 0 && supervisor.files ? EXIT_NOT_STARTED : code);
  }
}

void supervise(void) {
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  int children = signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK);
  if (supervisor.control >= 0) add_client(supervisor.control);
  for (int stream = STDOUT; stream <= STDERR; stream++)
    if (supervisor.output[stream] >= 0) fcntl(supervisor.output[stream], F_SETFL, O_NONBLOCK);
  if (supervisor.input >= 0) fcntl(supervisor.input, F_SETFL, O_NONBLOCK);
  for (;;) {
    struct pollfd set[6 + MOST_CLIENTS];
    int blocked = 0, count = client_count;
    for (int i = 0; i < count; i++) {
      int waits = clients[i].length > 0 && clients[i].head[0] == 'i';
      blocked |= waits;
      set[6 + i] = (struct pollfd){clients[i].fd, waits ? 0 : POLLIN, 0};
    }
    /*
     * Do not reap children until the container's PID is known. If the container were killed before then, reap_children
     * would not recognize it and would discard its exit status.
     */
    set[0] = (struct pollfd){container > 0 ? children : -1, POLLIN, 0};
    set[1] = (struct pollfd){supervisor.sync, POLLIN, 0};
    set[2] = (struct pollfd){supervisor.terminal >= 0 ? supervisor.terminal : supervisor.output[STDOUT], POLLIN, 0};
    set[3] = (struct pollfd){supervisor.terminal >= 0 ? -1 : supervisor.output[STDERR], POLLIN, 0};
    set[4] = (struct pollfd){supervisor.listener, POLLIN, 0};
    set[5] = (struct pollfd){blocked ? input_of_container() : -1, POLLOUT, 0};
    if (poll(set, (nfds_t)(6 + count), -1) < 0) continue;
    for (int stream = STDOUT; stream <= STDERR; stream++) {
      if (set[2 + stream].revents == 0 || carry(stream) >= 0 || supervisor.terminal >= 0) continue;
      close(supervisor.output[stream]);
      supervisor.output[stream] = -1;
    }
    /* Iterate backwards, because dropping a client moves the later ones. */
    for (int i = count - 1; i >= 0; i--) {
      if (i >= client_count || clients[i].fd != set[6 + i].fd) continue;
      if (clients[i].length > 0 && clients[i].head[0] == 'i') pass_input(&clients[i]);
      else if (set[6 + i].revents != 0 && !listen_to(&clients[i])) drop(i);
      if (i < client_count && set[6 + i].revents & (POLLHUP | POLLERR) && !(set[6 + i].revents & POLLIN) &&
          clients[i].fd == set[6 + i].fd)
        drop(i);
    }
    if (set[4].revents != 0) {
      int fd = accept4(supervisor.listener, NULL, NULL, SOCK_CLOEXEC);
      if (fd >= 0) add_client(fd);
    }
    if (set[1].revents != 0 && supervisor.sync >= 0) read_container_message();
    if (set[0].revents != 0) {
      struct signalfd_siginfo info;
      while (read(children, &info, sizeof info) > 0) continue;
      reap_children();
    }
  }
}

void fail(const char *format, ...) {
  char text[2000];
  va_list values;
  va_start(values, format);
  vsnprintf(text, sizeof text, format, values);
  va_end(values);
  if (supervisor.sync >= 0) send_sync('f', text, strlen(text), NULL, 0);
  else if (supervisor.files) write_file("error", text);
  else dprintf(STDERR_FILENO, "%s\n", text);
  _exit(127);
}
