// Shows ThreadSanitizer that the resumption of a continuation happens before its task continues. test-tsan.sh preloads it.
//
// The Swift runtime announces each resumption as a release of the task, but acquires the task only if it had suspended. If
// another thread resumes the continuation sooner, the task continues at once, ordered only by an atomic in the uninstrumented
// runtime. All that the two threads pass to each other would then be reported as a race.
#define _GNU_SOURCE
#include <dlfcn.h>

typedef __attribute__((swiftasynccall)) void Await(void *context);

// Weak, because programs without Swift or the sanitizer inherit LD_PRELOAD too.
__attribute__((weak, swiftcall)) void *swift_task_getCurrent(void);
__attribute__((weak)) void __tsan_acquire(void *address);

static Await *runtime_await;
static void (*runtime_enter)(char *state);

__attribute__((constructor)) static void find_runtime(void) {
  runtime_await = (Await *)dlsym(RTLD_NEXT, "swift_continuation_await");
  runtime_enter = (void (*)(char *))dlsym(RTLD_NEXT, "swift_task_enterThreadLocalContext");
}

static void acquire_task(void) {
  void *task = __tsan_acquire && swift_task_getCurrent ? swift_task_getCurrent() : 0;
  if (task) __tsan_acquire(task);
}

// For a continuation that was resumed before the task began to suspend.
__attribute__((swiftasynccall)) void swift_continuation_await(void *context) {
  acquire_task();
  return runtime_await(context);
}

// For one that was resumed while the task was suspending: the runtime calls this when it undoes the suspension.
void swift_task_enterThreadLocalContext(char *state) {
  acquire_task();
  runtime_enter(state);
}
