/*
 * A disk with a volatile write cache, as one file served through FUSE. A loop device turns it into a block device.
 *
 *   volatile-disk IMAGE FILE SEED
 *
 * IMAGE is the medium, and FILE is where the disk appears. A write reaches the medium only with the next flush.
 * A number n on the standard input cuts the power during the nth flush from then on, and the end of that input cuts
 * it at once. Each cached block is then stored or lost by chance. The program prints how many were lost, and ends.
 */
#define FUSE_USE_VERSION 31
#define _FILE_OFFSET_BITS 64
#include <fcntl.h>
#include <fuse3/fuse.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* File systems count on a block of their metadata being written whole. */
constexpr int BLOCK_BYTES = 4096;

struct cached_write {
  struct cached_write *next;
  off_t offset;
  size_t length;
  char data[BLOCK_BYTES];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int medium;
static off_t disk_bytes;
/* What reads see: the medium with the cache on top. */
static char *view;
static struct cached_write *oldest, **newest = &oldest;
static long flushes_until_cut;

/* Empties the cache, in which each write has this chance to reach the medium. Returns how many did not. */
static long drain(double chance) {
  long lost = 0;
  while (oldest != nullptr) {
    struct cached_write *write = oldest;
    if (drand48() >= chance) lost++;
    else if (pwrite(medium, write->data, write->length, write->offset) != (ssize_t)write->length) abort();
    oldest = write->next;
    free(write);
  }
  newest = &oldest;
  return lost;
}

/* Losing just one block, or keeping just one, shows a missing flush better than losing half. */
[[noreturn]] static void cut_power() {
  static const double chances[] = {0, 0.1, 0.5, 0.9};
  printf("%ld\n", drain(chances[lrand48() % 4]));
  fflush(stdout);
  _exit(0);
}

static void *obey(void *) {
  for (long flushes; scanf("%ld", &flushes) == 1;) {
    pthread_mutex_lock(&lock);
    flushes_until_cut = flushes;
    pthread_mutex_unlock(&lock);
  }
  pthread_mutex_lock(&lock);
  cut_power();
}

static void *on_init(struct fuse_conn_info *, struct fuse_config *config) {
  pthread_t thread;
  config->direct_io = 1;
  if (pthread_create(&thread, nullptr, obey, nullptr) != 0) abort();
  puts("ready");
  fflush(stdout);
  return nullptr;
}

static int on_getattr(const char *, struct stat *attributes, struct fuse_file_info *) {
  *attributes = (struct stat){.st_mode = S_IFREG | 0600, .st_nlink = 1, .st_size = disk_bytes};
  return 0;
}

static size_t within_disk(size_t length, off_t offset) {
  return offset >= disk_bytes ? 0 : offset + length > disk_bytes ? disk_bytes - offset : length;
}

static int on_read(const char *, char *data, size_t length, off_t offset, struct fuse_file_info *) {
  length = within_disk(length, offset);
  memcpy(data, view + offset, length);
  return length;
}

static int on_write(const char *, const char *data, size_t length, off_t offset, struct fuse_file_info *) {
  length = within_disk(length, offset);
  memcpy(view + offset, data, length);
  pthread_mutex_lock(&lock);
  for (size_t done = 0; done < length;) {
    struct cached_write *write = malloc(sizeof *write);
    if (write == nullptr) abort();
    size_t room = BLOCK_BYTES - (offset + done) % BLOCK_BYTES;
    write->next = nullptr;
    write->offset = offset + done;
    write->length = length - done < room ? length - done : room;
    memcpy(write->data, data + done, write->length);
    done += write->length;
    *newest = write;
    newest = &write->next;
  }
  pthread_mutex_unlock(&lock);
  return length;
}

static int on_fsync(const char *, int, struct fuse_file_info *) {
  pthread_mutex_lock(&lock);
  if (flushes_until_cut > 0 && --flushes_until_cut == 0) cut_power();
  drain(1);
  pthread_mutex_unlock(&lock);
  return 0;
}

int main(int count, char **arguments) {
  if (count != 4 || (medium = open(arguments[1], O_RDWR)) < 0) return 2;
  disk_bytes = lseek(medium, 0, SEEK_END);
  view = mmap(nullptr, disk_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE, medium, 0);
  if (view == MAP_FAILED) return 2;
  srand48(atol(arguments[3]));
  const struct fuse_operations operations = {
      .init = on_init, .getattr = on_getattr, .read = on_read, .write = on_write, .fsync = on_fsync};
  /* In the foreground, and on one thread. */
  return fuse_main(4, ((char *[]){arguments[0], "-f", "-s", arguments[2], nullptr}), &operations, nullptr);
}
