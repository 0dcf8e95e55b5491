/*
 * A FUSE file in memory that answers like a cloud volume. Requests queue for its IOPS and bandwidth, and then
 * take its latency side by side. `run` puts a block device and a file system on it.
 *
 *     volume LATENCY_MS IOPS MB_PER_SECOND FILE
 */
#define FUSE_USE_VERSION 312
#include <fuse.h>
#include <math.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>

constexpr off_t VOLUME_BYTES = 12LL << 30;
/* Unused capacity is saved up for this long. */
constexpr double BURST_SEC = 0.01;

static char *content;
static double latency_sec, iops, bytes_per_sec;
static double busy_until_sec;
static pthread_mutex_t queue = PTHREAD_MUTEX_INITIALIZER;

static void wait_for_volume(size_t bytes) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  double now_sec = now.tv_sec + now.tv_nsec / 1e9;
  pthread_mutex_lock(&queue);
  busy_until_sec = fmax(busy_until_sec, now_sec - BURST_SEC) + fmax(1 / iops, bytes / bytes_per_sec);
  double done_sec = fmax(busy_until_sec, now_sec) + latency_sec;
  pthread_mutex_unlock(&queue);
  struct timespec done = {.tv_sec = done_sec, .tv_nsec = fmod(done_sec, 1) * 1e9};
  clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &done, nullptr);
}

static void *on_init(struct fuse_conn_info *connection, struct fuse_config *config) {
  /* More than the block device's queue holds, so that only that one limits. */
  connection->max_background = connection->congestion_threshold = 128;
  config->direct_io = 1;
  return nullptr;
}

static int on_getattr(const char *, struct stat *status, struct fuse_file_info *) {
  *status = (struct stat){.st_mode = S_IFREG | 0600, .st_nlink = 1, .st_size = VOLUME_BYTES};
  return 0;
}

static int on_read(const char *, char *data, size_t bytes, off_t at, struct fuse_file_info *) {
  memcpy(data, content + at, bytes);
  wait_for_volume(bytes);
  return bytes;
}

static int on_write(const char *, const char *data, size_t bytes, off_t at, struct fuse_file_info *) {
  memcpy(content + at, data, bytes);
  wait_for_volume(bytes);
  return bytes;
}

int main(int count, char **arguments) {
  if (count == 5) {
    latency_sec = atof(arguments[1]) / 1e3;
    iops = atof(arguments[2]);
    bytes_per_sec = atof(arguments[3]) * 1e6;
  }
  if (!(latency_sec >= 0 && iops > 0 && bytes_per_sec > 0)) {
    fputs("usage: volume LATENCY_MS IOPS MB_PER_SECOND FILE\n", stderr);
    return 2;
  }
  content = mmap(nullptr, VOLUME_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANON | MAP_NORESERVE, -1, 0);
  if (content == MAP_FAILED) {
    perror("mmap");
    return 1;
  }
  struct fuse_operations calls = {.init = on_init, .getattr = on_getattr, .read = on_read, .write = on_write};
  char *options[] = {arguments[0], "-omax_threads=64", arguments[4], nullptr};
  return fuse_main(3, options, &calls, nullptr);
}
