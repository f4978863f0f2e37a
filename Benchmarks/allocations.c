// Preloaded into a process, counts its allocations in the file that ALLOCATIONS_FILE names.
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>

// glibc's own entry points: dlsym would allocate.
void *__libc_malloc(size_t), *__libc_calloc(size_t, size_t), *__libc_realloc(void *, size_t), *__libc_memalign(size_t, size_t);

static _Atomic size_t early, *total = &early;

__attribute__((constructor)) static void begin(void) {
  total = mmap(NULL, sizeof *total, PROT_READ | PROT_WRITE, MAP_SHARED, open(getenv("ALLOCATIONS_FILE"), O_RDWR | O_CLOEXEC), 0);
  if (total == MAP_FAILED) abort();
}

static void *counted(void *memory) {
  atomic_fetch_add_explicit(total, 1, memory_order_relaxed);
  return memory;
}

void *malloc(size_t size) { return counted(__libc_malloc(size)); }
void *calloc(size_t count, size_t size) { return counted(__libc_calloc(count, size)); }
void *realloc(void *memory, size_t size) { return counted(__libc_realloc(memory, size)); }
void *aligned_alloc(size_t alignment, size_t size) { return counted(__libc_memalign(alignment, size)); }
int posix_memalign(void **memory, size_t alignment, size_t size) { return (*memory = aligned_alloc(alignment, size)) ? 0 : ENOMEM; }
