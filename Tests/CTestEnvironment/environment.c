// Sets the environment of the tests before Swift Testing reads it, so that a plain `swift test` needs no wrapper.
#define _GNU_SOURCE
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>

__attribute__((constructor)) static void set_test_environment(void) {
  // Tests must never connect to the current context of whoever runs them.
  setenv("CONFIGSYNC_CONTEXTS_FILE", "/dev/null", 1);

  // By default all tests start at once, and their servers then wait minutes for a processor.
  cpu_set_t processors;
  if (sched_getaffinity(0, sizeof processors, &processors) != 0) return;
  char width[16];
  snprintf(width, sizeof width, "%d", 3 * CPU_COUNT(&processors));
  setenv("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", width, 0);
}
