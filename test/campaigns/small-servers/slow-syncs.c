// Loaded with LD_PRELOAD. Delays each call that makes data durable by SYNC_MS milliseconds, a macro that the compiler gets.
// Calls of different threads wait at the same time, as on a network disk.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static void wait_for_disk(void) {
  struct timespec remaining = {SYNC_MS / 1000, SYNC_MS % 1000 * 1000000L};
  while (nanosleep(&remaining, &remaining) != 0 && errno == EINTR) {}
}

// O_SYNC includes the bit of O_DSYNC.
static int is_write_through(int file) {
  int flags = fcntl(file, F_GETFL);
  return flags != -1 && (flags & O_DSYNC) != 0;
}

// Wait before the call, so that a killed process has not synced early.
#define DELAY(result, name, parameters, arguments, condition) \
  result name parameters {                                    \
    static result(*original) parameters;                      \
    if (original == NULL) original = dlsym(RTLD_NEXT, #name); \
    if (condition) wait_for_disk();                           \
    return original arguments;                                \
  }

DELAY(int, fsync, (int file), (file), 1)
DELAY(int, fdatasync, (int file), (file), 1)
// Apache Kafka syncs its indexes with msync.
DELAY(int, msync, (void *start, size_t size, int flags), (start, size, flags), flags & MS_SYNC)
DELAY(ssize_t, write, (int file, const void *bytes, size_t size), (file, bytes, size), is_write_through(file))
DELAY(ssize_t, pwrite, (int file, const void *bytes, size_t size, off_t at), (file, bytes, size, at), is_write_through(file))
DELAY(ssize_t, pwrite64, (int file, const void *bytes, size_t size, off64_t at), (file, bytes, size, at), is_write_through(file))
DELAY(ssize_t, writev, (int file, const struct iovec *parts, int count), (file, parts, count), is_write_through(file))
DELAY(ssize_t, pwritev, (int file, const struct iovec *parts, int count, off_t at), (file, parts, count, at), is_write_through(file))
DELAY(ssize_t, pwritev64, (int file, const struct iovec *parts, int count, off64_t at), (file, parts, count, at), is_write_through(file))
