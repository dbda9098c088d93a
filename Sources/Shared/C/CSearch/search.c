#define _GNU_SOURCE
#include "csearch.h"

#include <string.h>

void csearch_lower(void *target, const void *source, size_t count) {
  unsigned char *to = target;
  const unsigned char *from = source;
  // The loop has no branch, so that the compiler vectorizes it.
  for (size_t index = 0; index < count; index++) {
    to[index] = from[index] | ((unsigned char)(from[index] - 'A') < 26) << 5;
  }
}

bool csearch_contains(const void *text, size_t count, const void *word, size_t length) {
  return length <= count && memmem(text, count, word, length) != NULL;
}

size_t csearch_offset(const void *text, size_t count, unsigned char byte) {
  const char *found = memchr(text, byte, count);
  return found == NULL ? count : (size_t)(found - (const char *)text);
}
