/*
 * A router that delays every packet by the same time, for kernels without netem.
 *
 *   delay-router MICROSECONDS DEVICE...
 *
 * Creates the TUN devices, which the caller then moves into network namespaces. An IPv4 packet whose destination address ends in N
 * leaves through the Nth device. While the queue is full, packets wait in the kernel.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { MAX_DEVICES = 8, QUEUE_PACKETS = 256, IP_HEADER_BYTES = 20, NANOS_PER_SECOND = 1000000000 };

struct packet {
  int64_t due;
  int device;
  ssize_t length;
  uint8_t bytes[65536];
};

static struct packet queue[QUEUE_PACKETS];
static uint64_t received, sent;
static struct pollfd devices[MAX_DEVICES];
static int device_count;
static int64_t delay;

static int64_t now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return (int64_t)time.tv_sec * NANOS_PER_SECOND + time.tv_nsec;
}

static int has_room(void) { return received - sent < QUEUE_PACKETS; }

static void create_device(const char *name) {
  struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
  snprintf(request.ifr_name, IFNAMSIZ, "%s", name);
  int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (fd < 0 || ioctl(fd, TUNSETIFF, &request) < 0) err(1, "failed to create %s", name);
  devices[device_count++] = (struct pollfd){.fd = fd, .events = POLLIN};
}

static void receive(int fd) {
  struct packet *packet = &queue[received % QUEUE_PACKETS];
  packet->length = read(fd, packet->bytes, sizeof packet->bytes);
  if (packet->length < IP_HEADER_BYTES || packet->bytes[0] >> 4 != 4) return;
  packet->device = packet->bytes[IP_HEADER_BYTES - 1] - 1;
  packet->due = now() + delay;
  if (packet->device >= 0 && packet->device < device_count) received++;
}

/* Returns the nanoseconds until the next packet is due, or a second if none waits. */
static int64_t send_due(void) {
  for (; sent < received; sent++) {
    struct packet *packet = &queue[sent % QUEUE_PACKETS];
    int64_t left = packet->due - now();
    if (left > 0) return left;
    if (write(devices[packet->device].fd, packet->bytes, packet->length) < 0) warn("dropped a packet");
  }
  return NANOS_PER_SECOND;
}

int main(int argc, char **argv) {
  if (argc < 3 || argc - 2 > MAX_DEVICES) errx(2, "usage: delay-router MICROSECONDS DEVICE... (at most %d)", MAX_DEVICES);
  delay = atoll(argv[1]) * 1000;
  for (int i = 2; i < argc; i++) create_device(argv[i]);
  /* The default slack would add 50 microseconds to each delay. */
  prctl(PR_SET_TIMERSLACK, 1);
  for (;;) {
    int64_t left = send_due();
    struct timespec timeout = {left / NANOS_PER_SECOND, left % NANOS_PER_SECOND};
    if (ppoll(devices, has_room() ? device_count : 0, &timeout, NULL) < 0) err(1, "ppoll");
    for (int i = 0; i < device_count && has_room(); i++) {
      if (devices[i].revents & POLLERR) errx(1, "%s was removed", argv[i + 2]);
      if (devices[i].revents & POLLIN) receive(devices[i].fd);
    }
  }
}
