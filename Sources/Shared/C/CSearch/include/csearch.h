#ifndef CSEARCH_H
#define CSEARCH_H

#include <stdbool.h>
#include <stddef.h>

/// Copies bytes, with the letters of ASCII in lower case.
void csearch_lower(void *target, const void *source, size_t count);

/// Returns true if `word` occurs in `text`.
bool csearch_contains(const void *text, size_t count, const void *word, size_t length);

/// Returns the first offset that has the byte; `count` if there is none.
size_t csearch_offset(const void *text, size_t count, unsigned char byte);

#endif
