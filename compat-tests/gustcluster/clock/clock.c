// SPDX-License-Identifier: Apache-2.0

// What a worker's JVM takes for the time of day, as LD_PRELOAD: the machine's, shifted by the seconds in a file that a test writes to.
// The monotonic clock stays as it is, as it does when a machine's clock is set.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *shift;
static int (*real)(clockid_t, struct timespec *);

[[gnu::constructor]] static void open_clock() {
  const char *path = getenv("GUST_TEST_CLOCK");
  int file = open(path ? path : "", O_RDONLY | O_CLOEXEC);
  void *page = mmap(nullptr, sizeof *shift, PROT_READ, MAP_SHARED, file, 0);
  if (page == MAP_FAILED) abort();
  close(file);
  real = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
  shift = page;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
  if (!real) open_clock(); // another library's constructor came first
  int failed = real(clock, now);
  if (!failed && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += *shift;
  return failed;
}

int gettimeofday(struct timeval *restrict now, [[maybe_unused]] void *restrict zone) {
  struct timespec at;
  if (clock_gettime(CLOCK_REALTIME, &at)) return -1;
  now->tv_sec = at.tv_sec;
  now->tv_usec = at.tv_nsec / 1000;
  return 0;
}

time_t time(time_t *out) {
  struct timespec at;
  if (clock_gettime(CLOCK_REALTIME, &at)) return -1;
  if (out) *out = at.tv_sec;
  return at.tv_sec;
}
