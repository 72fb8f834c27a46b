// Loaded with LD_PRELOAD. Delays each call that makes data durable. The file $SYNC_DELAY_FILE contains the delay in milliseconds.
// Calls of different threads wait at the same time, as on a network disk.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

constexpr long long poll_us = 20000;

static long long now_us() {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000LL + now.tv_nsec / 1000;
}

// Abort without a delay, because a test would otherwise pass on a fast disk.
static long long read_delay_us() {
  long long delay_ms;
  FILE *file = fopen(getenv("SYNC_DELAY_FILE"), "re");
  if (file == nullptr || fscanf(file, "%lld", &delay_ms) != 1) {
    perror("cannot read $SYNC_DELAY_FILE");
    abort();
  }
  fclose(file);
  return delay_ms * 1000;
}

// Read the delay again and again, so that a change also applies to the calls that are already waiting.
static void wait_for_disk() {
  long long start_us = now_us(), remaining_us;
  while ((remaining_us = start_us + read_delay_us() - now_us()) > 0) usleep(remaining_us < poll_us ? remaining_us : poll_us);
}

// O_SYNC includes the bit of O_DSYNC.
static bool is_write_through(int file) {
  int flags = fcntl(file, F_GETFL);
  return flags != -1 && (flags & O_DSYNC) != 0;
}

// Wait before the call, so that a killed process has not synced early.
#define DELAY(result, name, parameters, arguments, condition) \
  result name parameters {                                    \
    static result(*original) parameters;                      \
    if (!original) original = dlsym(RTLD_NEXT, #name);        \
    if (condition) wait_for_disk();                           \
    return original arguments;                                \
  }

DELAY(int, fsync, (int file), (file), true)
DELAY(int, fdatasync, (int file), (file), true)
// Apache Kafka syncs its indexes with msync.
DELAY(int, msync, (void *start, size_t size, int flags), (start, size, flags), flags & MS_SYNC)
DELAY(ssize_t, write, (int file, const void *bytes, size_t size), (file, bytes, size), is_write_through(file))
DELAY(ssize_t, pwrite, (int file, const void *bytes, size_t size, off_t at), (file, bytes, size, at), is_write_through(file))
DELAY(ssize_t, pwrite64, (int file, const void *bytes, size_t size, off64_t at), (file, bytes, size, at), is_write_through(file))
DELAY(ssize_t, writev, (int file, const struct iovec *parts, int count), (file, parts, count), is_write_through(file))
DELAY(ssize_t, pwritev, (int file, const struct iovec *parts, int count, off_t at), (file, parts, count, at), is_write_through(file))
DELAY(ssize_t, pwritev64, (int file, const struct iovec *parts, int count, off64_t at), (file, parts, count, at), is_write_through(file))
