#ifndef CWEBFILES_H
#define CWEBFILES_H

#include <stddef.h>

/// A file of the console, with its path below Web/.
struct cwebfiles_file {
  const char *path;
  const unsigned char *bytes;
  size_t count;
};

size_t cwebfiles_count(void);
struct cwebfiles_file cwebfiles_at(size_t index);

#endif
