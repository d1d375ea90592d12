/*
 * Relays the pods' outbound TCP and UDP traffic (src/cluster/egress/egress.ts).
 *
 * The relay listens in the hub, the network namespace that holds the pod bridge. Its sockets use IP_TRANSPARENT, so it
 * sees each packet's original destination. It then connects to that destination from an ordinary host socket. The host
 * therefore needs no IP forwarding or NAT.
 */
#include "shim.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define MOST_CONNECTIONS 2048
#define MOST_FLOWS 1024
#define FLOW_IDLE_US 120000000
#define KEEP_ALIVE_SECONDS 60

static int host, hub;
/* The name prefix of the network interfaces that connect the host to Perdure clusters. */
static const char *cluster_links;

static void set(int fd, int level, int option, int value) { setsockopt(fd, level, option, &value, sizeof value); }

/* Creates a socket in the hub and binds it to `at`, which need not be a local address. Returns -1 on failure. */
static int transparent_socket(int type, const struct sockaddr_in *at) {
  if (setns(hub, CLONE_NEWNET) < 0) return -1;
  int fd = socket(AF_INET, type | SOCK_NONBLOCK, 0);
  if (setns(host, CLONE_NEWNET) < 0) exit(complain("return to the host's network"));
  if (fd < 0) return -1;
  set(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  set(fd, SOL_IP, IP_TRANSPARENT, 1);
  if (bind(fd, (const struct sockaddr *)at, sizeof *at) == 0) return fd;
  close(fd);
  return -1;
}

/*
 * Whether the routing table sends this address to another machine. Only such addresses are relayed. Relayed traffic
 * appears to come from the host, so the host's own services and the pods of its clusters would wrongly trust it. Routes
 * can change, so this is checked for each flow.
 */
static int is_outside(struct in_addr address) {
  struct {
    struct nlmsghdr head;
    struct rtmsg route;
    struct rtattr attribute;
    struct in_addr destination;
  } question = {{sizeof question, RTM_GETROUTE, NLM_F_REQUEST, 0, 0},
                {.rtm_family = AF_INET, .rtm_dst_len = 32},
                {RTA_LENGTH(sizeof address), RTA_DST},
                address};
  union {
    struct nlmsghdr head;
    char bytes[4096];
  } answer;
  int fd = socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE);
  if (fd < 0) return 0;
  ssize_t length = send(fd, &question, sizeof question, 0) < 0 ? -1 : recv(fd, &answer, sizeof answer, 0);
  close(fd);
  if (length < (ssize_t)NLMSG_LENGTH(sizeof(struct rtmsg)) || answer.head.nlmsg_type != RTM_NEWROUTE) return 0;
  struct rtmsg *route = NLMSG_DATA(&answer.head);
  if (route->rtm_type != RTN_UNICAST) return 0;
  int left = (int)RTM_PAYLOAD(&answer.head);
  for (struct rtattr *one = RTM_RTA(route); RTA_OK(one, left); one = RTA_NEXT(one, left)) {
    char name[IF_NAMESIZE];
    if (one->rta_type == RTA_OIF)
      return if_indextoname(*(unsigned *)RTA_DATA(one), name) != NULL &&
             strncmp(name, cluster_links, strlen(cluster_links)) != 0;
  }
  return 0;
}

static void reset_on_close(int fd, int on) { setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){on, 0}, sizeof(struct linger)); }

/*
 * Copies data in both directions until both streams have ended. If copying stops for any other reason, both connections
 * are reset, so that a truncated stream never looks complete.
 */
static void copy_streams(const int side[2]) {
  static struct {
    char bytes[1 << 16];
    size_t from, to;
    int ended;
  } read_from[2];
  while (!read_from[0].ended || !read_from[1].ended) {
    struct pollfd wanted[2];
    for (int i = 0; i < 2; i++) {
      short events = (!read_from[i].ended && read_from[i].to == 0 ? POLLIN : 0) | (read_from[!i].to > 0 ? POLLOUT : 0);
      wanted[i] = (struct pollfd){events == 0 ? -1 : side[i], events, 0};
    }
    if (poll(wanted, 2, -1) < 0 && errno != EINTR) return;
    for (int i = 0; i < 2; i++) {
      __typeof__(read_from[0]) *data = &read_from[i];
      if (!data->ended && data->to == 0 && wanted[i].revents != 0) {
        ssize_t count = recv(side[i], data->bytes, sizeof data->bytes, MSG_DONTWAIT);
        if (count < 0 && errno != EAGAIN) return;
        if (count > 0) data->to = (size_t)count;
        if (count == 0) data->ended = 1, shutdown(side[!i], SHUT_WR);
      }
      if (data->to == 0) continue;
      ssize_t count = send(side[!i], data->bytes + data->from, data->to - data->from, MSG_DONTWAIT);
      if (count < 0 && errno != EAGAIN) return;
      if (count > 0) data->from += (size_t)count;
      if (data->from == data->to) data->from = data->to = 0;
    }
  }
  for (int i = 0; i < 2; i++) reset_on_close(side[i], 0);
}

static void __attribute__((noreturn)) relay_connection(int client) {
  struct sockaddr_in destination;
  socklen_t length = sizeof destination;
  int side[2] = {client, socket(AF_INET, SOCK_STREAM, 0)};
  for (int i = 0; i < 2; i++) {
    reset_on_close(side[i], 1);
    set(side[i], SOL_TCP, TCP_NODELAY, 1);
    /* Enable keepalive, because a pod can disappear without closing its connections. */
    set(side[i], SOL_SOCKET, SO_KEEPALIVE, 1);
    set(side[i], SOL_TCP, TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
  }
  if (getsockname(client, (struct sockaddr *)&destination, &length) == 0 && is_outside(destination.sin_addr) &&
      connect(side[1], (struct sockaddr *)&destination, sizeof destination) == 0)
    copy_streams(side);
  _exit(0);
}

enum { INPUT, STREAMS, DATAGRAMS, FIRST_FLOW };
/* The descriptors to poll. From FIRST_FLOW on, each entry is the host socket of a UDP flow, in the order of `flows`. */
static struct pollfd watched[FIRST_FLOW + MOST_FLOWS];
static struct flow {
  struct sockaddr_in client, destination;
  /*
   * The socket in the hub that sends replies to the pod. It is bound to `destination`, so that replies appear to come
   * from the server that the pod addressed.
   */
  int reply;
  int64_t used_us;
} flows[MOST_FLOWS];
static int flow_count;
static char datagram[1 << 16];

/* Accepts a connection and forks a child process to relay it. The child is killed when its parent exits. */
static void accept_connection(void) {
  static int running;
  while (waitpid(-1, NULL, WNOHANG) > 0) running--;
  int client = accept(watched[STREAMS].fd, NULL, NULL);
  if (client < 0) return;
  pid_t parent = getpid();
  pid_t child = running < MOST_CONNECTIONS ? fork() : -1;
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(0);
    for (int i = 0; i < FIRST_FLOW + flow_count; i++) close(watched[i].fd);
    for (int i = 0; i < flow_count; i++) close(flows[i].reply);
    relay_connection(client);
  }
  if (child > 0) running++;
  else reset_on_close(client, 1);
  close(client);
}

static void end_flow(int index) {
  close(watched[FIRST_FLOW + index].fd);
  close(flows[index].reply);
  flows[index] = flows[--flow_count];
  watched[FIRST_FLOW + index] = watched[FIRST_FLOW + flow_count];
}

static int is_same(const struct sockaddr_in *one, const struct sockaddr_in *other) {
  return one->sin_addr.s_addr == other->sin_addr.s_addr && one->sin_port == other->sin_port;
}

/*
 * Returns the index of a UDP flow, and creates the flow if it is new. Returns -1 if the flow cannot be created. If the
 * table is full, the least recently used flow is closed.
 */
static int flow_of(const struct sockaddr_in *client, const struct sockaddr_in *destination) {
  int oldest = 0;
  for (int i = 0; i < flow_count; i++) {
    if (is_same(&flows[i].client, client) && is_same(&flows[i].destination, destination)) return i;
    if (flows[i].used_us < flows[oldest].used_us) oldest = i;
  }
  if (!is_outside(destination->sin_addr)) return -1;
  if (flow_count == MOST_FLOWS) end_flow(oldest);
  int upstream = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
  int connected = connect(upstream, (const struct sockaddr *)destination, sizeof *destination) == 0;
  int reply = connected ? transparent_socket(SOCK_DGRAM, destination) : -1;
  if (reply < 0) {
    close(upstream);
    return -1;
  }
  flows[flow_count] = (struct flow){*client, *destination, reply, 0};
  watched[FIRST_FLOW + flow_count] = (struct pollfd){upstream, POLLIN, 0};
  return flow_count++;
}

static void relay_request(void) {
  struct sockaddr_in client, destination;
  union {
    struct cmsghdr head;
    char bytes[CMSG_SPACE(sizeof destination)];
  } control;
  struct iovec part = {datagram, sizeof datagram};
  struct msghdr message = {.msg_name = &client, .msg_namelen = sizeof client, .msg_iov = &part, .msg_iovlen = 1,
                           .msg_control = &control, .msg_controllen = sizeof control};
  ssize_t length = recvmsg(watched[DATAGRAMS].fd, &message, 0);
  if (length < 0 || message.msg_controllen < CMSG_LEN(sizeof destination) || control.head.cmsg_type != IP_ORIGDSTADDR) return;
  memcpy(&destination, CMSG_DATA(&control.head), sizeof destination);
  int index = flow_of(&client, &destination);
  if (index < 0) return;
  flows[index].used_us = monotonic_us();
  send(watched[FIRST_FLOW + index].fd, datagram, (size_t)length, 0);
}

static void relay_replies(void) {
  int64_t now_us = monotonic_us();
  for (int i = flow_count - 1; i >= 0; i--) {
    ssize_t length = watched[FIRST_FLOW + i].revents == 0 ? -1 : recv(watched[FIRST_FLOW + i].fd, datagram, sizeof datagram, 0);
    if (length >= 0) {
      flows[i].used_us = now_us;
      sendto(flows[i].reply, datagram, (size_t)length, 0, (struct sockaddr *)&flows[i].client, sizeof flows[i].client);
    } else if (now_us - flows[i].used_us > FLOW_IDLE_US) {
      end_flow(i);
    }
  }
}

/* This SIGCHLD handler only interrupts poll, so that the main loop reaps the child processes that have exited. */
static void wake(int signal) { (void)signal; }

int relay_egress(const char *namespace, int port, const char *links) {
  struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  cluster_links = links;
  host = open("/proc/self/ns/net", O_RDONLY);
  hub = open(namespace, O_RDONLY);
  if (host < 0 || hub < 0) return complain("open the network namespaces");
  watched[INPUT] = (struct pollfd){STDIN_FILENO, POLLIN, 0};
  watched[STREAMS] = (struct pollfd){transparent_socket(SOCK_STREAM, &at), POLLIN, 0};
  watched[DATAGRAMS] = (struct pollfd){transparent_socket(SOCK_DGRAM, &at), POLLIN, 0};
  if (watched[STREAMS].fd < 0 || watched[DATAGRAMS].fd < 0 || listen(watched[STREAMS].fd, SOMAXCONN) < 0)
    return complain("listen in the hub");
  set(watched[DATAGRAMS].fd, SOL_IP, IP_RECVORIGDSTADDR, 1);
  signal(SIGCHLD, wake);
  /* Ignore SIGINT. Ctrl-C reaches the whole process group, and pods that are stopping may still need the network. */
  signal(SIGINT, SIG_IGN);
  print_line("ready");
  for (;;) {
    int ready = poll(watched, (nfds_t)(FIRST_FLOW + flow_count), flow_count == 0 ? -1 : FLOW_IDLE_US / 1000);
    if (ready < 0 && errno != EINTR) return complain("wait for traffic");
    if (ready < 0 || watched[STREAMS].revents != 0) accept_connection();
    if (ready < 0) continue;
    /* Standard input closes when Perdure exits, even if it crashes. */
    if (watched[INPUT].revents != 0) return 0;
    relay_replies();
    if (watched[DATAGRAMS].revents != 0) relay_request();
  }
}
