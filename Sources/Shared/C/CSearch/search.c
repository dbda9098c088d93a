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
  if (length == 0) return true;
  const unsigned char *rest = text;
  const unsigned char first = *(const unsigned char *)word;
  const unsigned char last = ((const unsigned char *)word)[length - 1];
  // A vectorized search for the word's two ends skips most blocks several times faster than memmem.
  enum { block = 256 };
  for (; count >= block + length; rest += block, count -= block) {
    unsigned char hasEnds = 0;
    for (size_t index = 0; index < block; index++) {
      hasEnds |= (rest[index] == first) & (rest[index + length - 1] == last);
    }
    if (hasEnds && memmem(rest, block + length - 1, word, length) != NULL) return true;
  }
  return length <= count && memmem(rest, count, word, length) != NULL;
}

size_t csearch_offset(const void *text, size_t count, unsigned char byte) {
  const char *found = memchr(text, byte, count);
  return found == NULL ? count : (size_t)(found - (const char *)text);
}
