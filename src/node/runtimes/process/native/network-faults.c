/*
 * This file implements a link that delays frames, for kernels without netem. It also implements a probe that measures
 * packet loss and delay.
 */
#include "shim.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

/* When the queue exceeds this size, new frames are dropped, as in a router. */
#define QUEUE_BYTES (64 << 20)
#define DNS_PORT 53

static void enter(const char *namespace) {
  int fd = open(namespace, O_RDONLY | O_CLOEXEC);
  if (fd < 0 || setns(fd, CLONE_NEWNET) < 0) exit(complain("enter the network namespace"));
  close(fd);
}

static struct ifreq request_for(const char *link) {
  struct ifreq request = {0};
  snprintf(request.ifr_name, sizeof request.ifr_name, "%s", link);
  return request;
}

static int open_tap(const char *name) {
  struct ifreq request = request_for(name);
  request.ifr_flags = IFF_TAP | IFF_NO_PI;
  int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0 || ioctl(fd, TUNSETIFF, &request) < 0) exit(complain("create a tap device"));
  return fd;
}

struct frame {
  struct frame *next;
  int64_t due_us;
  int to;
  size_t length;
  char bytes[];
};

/*
 * Forwards frames between two tap devices after a delay. All frames have the same delay, so one queue keeps both
 * directions in order. The devices are removed when standard input closes.
 */
int delay_link(const char *namespace, const char *one, const char *other, int delay_ms) {
  static char buffer[65536];
  enter(namespace);
  struct pollfd files[] = {{open_tap(one), POLLIN, 0}, {open_tap(other), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
  struct frame *first = NULL, *last = NULL;
  size_t queued = 0;
  print_line("ready");
  for (;;) {
    while (first != NULL && first->due_us <= monotonic_us()) {
      struct frame *frame = first;
      /* If the tap device is down, the write fails and the frame is lost. */
      (void)!write(frame->to, frame->bytes, frame->length);
      first = frame->next;
      queued -= frame->length;
      free(frame);
    }
    int64_t left_us = first == NULL ? 0 : first->due_us - monotonic_us();
    poll(files, 3, first == NULL ? -1 : left_us <= 0 ? 0 : (int)((left_us + 999) / 1000));
    if (files[2].revents != 0 || ((files[0].revents | files[1].revents) & POLLERR)) return 0;
    for (int side = 0; side < 2; side++) {
      ssize_t length = read(files[side].fd, buffer, sizeof buffer);
      struct frame *frame = length <= 0 || queued > QUEUE_BYTES ? NULL : malloc(sizeof *frame + length);
      if (frame == NULL) continue;
      *frame = (struct frame){NULL, monotonic_us() + (int64_t)delay_ms * 1000, files[1 - side].fd, length};
      memcpy(frame->bytes, buffer, length);
      if (first == NULL) first = frame;
      else last->next = frame;
      last = frame;
      queued += length;
    }
  }
}

struct end {
  int socket;
  struct sockaddr_ll link;
  struct in_addr address;
};

/* Opens one end of a probe. `words` holds the namespace's path, the interface name and the IPv4 address. */
static struct end open_end(int namespace, char **words) {
  if (setns(namespace, CLONE_NEWNET) < 0) exit(complain("enter the network namespace"));
  struct end end = {socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK, 0), {0}, {0}};
  struct ifreq request = request_for(words[1]);
  end.link = (struct sockaddr_ll){AF_PACKET, htons(ETH_P_IP), (int)if_nametoindex(words[1]), 0, 0, ETH_ALEN, {0}};
  if (end.socket < 0 || ioctl(end.socket, SIOCGIFHWADDR, &request) < 0 || inet_pton(AF_INET, words[2], &end.address) != 1 ||
      bind(end.socket, (struct sockaddr *)&end.link, sizeof end.link) < 0)
    exit(complain("open a packet socket"));
  memcpy(end.link.sll_addr, request.ifr_hwaddr.sa_data, ETH_ALEN);
  return end;
}

struct datagram {
  uint16_t ip[6];
  struct in_addr from, to;
  uint16_t udp[4];
  int32_t sender;
  int64_t sent_us;
};

static struct datagram datagram_between(struct in_addr from, struct in_addr to) {
  size_t length = sizeof(struct datagram);
  /* The UDP checksum is wrong on purpose, so that no socket of the workload gets the datagram. */
  struct datagram made = {{htons(0x4500), htons(length), 0, 0, htons(64 << 8 | IPPROTO_UDP), 0}, from, to,
                          {htons(DNS_PORT), htons(DNS_PORT), htons(length - 20), 1}, getpid(), 0};
  uint16_t header[10];
  uint32_t sum = 0;
  memcpy(header, &made, sizeof header);
  for (int word = 0; word < 10; word++) sum += header[word];
  while (sum >> 16) sum = (sum & 0xffff) + (sum >> 16);
  made.ip[5] = ~sum;
  return made;
}

/*
 * Sends test datagrams between two pods. Prints the number that arrived and the lowest latency in milliseconds. The
 * probe uses packet sockets to bypass the pods' NetworkPolicy rules, so it measures only the network between them.
 */
int probe_link(char **from_words, char **to_words, int count, int wait_ms) {
  int from_namespace = open(from_words[0], O_RDONLY), to_namespace = open(to_words[0], O_RDONLY);
  struct end from = open_end(from_namespace, from_words), to = open_end(to_namespace, to_words);
  struct sockaddr_ll next = from.link;
  memcpy(next.sll_addr, to.link.sll_addr, ETH_ALEN);
  struct datagram out = datagram_between(from.address, to.address), in;
  int arrived = 0;
  int64_t fastest_us = 0;
  for (int sent = 0; arrived < count;) {
    if (sent < count) {
      out.sent_us = monotonic_us();
      sendto(from.socket, &out, sizeof out, 0, (struct sockaddr *)&next, sizeof next);
      sent++;
    } else if (monotonic_us() - out.sent_us > (int64_t)wait_ms * 1000) break;
    else poll(&(struct pollfd){to.socket, POLLIN, 0}, 1, 5);
    while (recv(to.socket, &in, sizeof in, 0) >= 0) {
      if (memcmp(&in, &out, offsetof(struct datagram, sent_us)) != 0) continue;
      int64_t took_us = monotonic_us() - in.sent_us;
      if (arrived++ == 0 || took_us < fastest_us) fastest_us = took_us;
    }
  }
  printf("%d %lld\n", arrived, (long long)fastest_us / 1000);
  return 0;
}
