// Preloaded into a process, adds up the bytes that memcpy and memmove copy, in the file that COPIES_FILE names.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>

static _Atomic size_t early, *total = &early;
static void *(*real)(void *, const void *, size_t);

__attribute__((constructor)) static void begin(void) {
  total = mmap(NULL, sizeof *total, PROT_READ | PROT_WRITE, MAP_SHARED, open(getenv("COPIES_FILE"), O_RDWR | O_CLOEXEC), 0);
  if (total == MAP_FAILED) abort();
}

void *memmove(void *to, const void *from, size_t count) {
  if (!real) real = dlsym(RTLD_NEXT, "memmove");
  atomic_fetch_add_explicit(total, count, memory_order_relaxed);
  return real(to, from, count);
}

void *memcpy(void *to, const void *from, size_t count) __attribute__((alias("memmove")));
