// Debian builds the arm64 Swift runtime against a newer glibc and libstdc++ than Debian 12 has.
// These are the symbols that it needs from them.

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#if __GLIBC_PREREQ(2, 38)
#error "this glibc has these functions itself"
#endif

// The C23 variants differ only in accepting a "0b" prefix.
long __isoc23_strtol(const char *text, char **end, int base) {
  return strtol(text, end, base);
}

long long __isoc23_strtoll(const char *text, char **end, int base) {
  return strtoll(text, end, base);
}

unsigned long __isoc23_strtoul(const char *text, char **end, int base) {
  return strtoul(text, end, base);
}

int __isoc23_sscanf(const char *text, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  int count = vsscanf(text, format, arguments);
  va_end(arguments);
  return count;
}

size_t strlcpy(char *destination, const char *source, size_t size) {
  size_t length = strlen(source);
  if (size > 0) {
    size_t copied = length < size ? length : size - 1;
    memcpy(destination, source, copied);
    destination[copied] = '\0';
  }
  return length;
}

size_t strlcat(char *destination, const char *source, size_t size) {
  size_t used = strnlen(destination, size);
  return used + strlcpy(destination + used, source, size - used);
}

// <iostream> refers to this marker without calling it. The runtime uses no standard stream.
void _ZSt21ios_base_library_initv(void) {}
