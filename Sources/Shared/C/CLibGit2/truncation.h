// libgit2 1.5 never returns from reading a truncated loose object. This backend is asked before the one for loose
// objects: it fails for such an object, and passes all other reads on.
#include <git2.h>
#include <git2/sys/odb_backend.h>
#if __has_include(<git2/sys/errors.h>)
#include <git2/sys/errors.h>
#endif
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

typedef struct {
  git_odb_backend backend;
  char directory[];
} configsync_guard;

static inline int configsync_check_loose(const char *path) {
  FILE *file = fopen(path, "rbe");
  if (!file) return GIT_PASSTHROUGH;
  unsigned char input[16384], output[16384];
  z_stream stream = {0};
  int status = inflateInit(&stream);
  while (status == Z_OK) {
    if (stream.avail_in == 0) {
      stream.next_in = input;
      stream.avail_in = (uInt)fread(input, 1, sizeof input, file);
    }
    stream.next_out = output;
    stream.avail_out = sizeof output;
    status = inflate(&stream, Z_NO_FLUSH);
  }
  inflateEnd(&stream);
  fclose(file);
  if (status != Z_BUF_ERROR) return GIT_PASSTHROUGH;
  git_error_set_str(GIT_ERROR_ODB, "the object's file is truncated; run 'git fsck'");
  return GIT_ERROR;
}

static inline int configsync_check_id(git_odb_backend *backend, const git_oid *id, size_t digits) {
  char name[41], path[4200];
  git_oid_tostr(name, sizeof name, id);
  const char *directory = ((configsync_guard *)backend)->directory;
  snprintf(path, sizeof path, "%s/%.2s/%.*s%s", directory, name, (int)digits - 2, name + 2, digits < 40 ? "*" : "");
  if (digits == 40) return configsync_check_loose(path);
  glob_t found = {0};
  int result = glob(path, 0, NULL, &found) == 0 ? configsync_check_loose(found.gl_pathv[0]) : GIT_PASSTHROUGH;
  globfree(&found);
  return result;
}

static inline int configsync_guard_read(void **data, size_t *size, git_object_t *type, git_odb_backend *backend,
                                        const git_oid *id) {
  return configsync_check_id(backend, id, 40);
}

static inline int configsync_guard_read_prefix(git_oid *full, void **data, size_t *size, git_object_t *type,
                                               git_odb_backend *backend, const git_oid *id, size_t digits) {
  return configsync_check_id(backend, id, digits);
}

// Without this function, libgit2 would read a whole object to find out that it is missing.
static inline int configsync_guard_read_header(size_t *size, git_object_t *type, git_odb_backend *backend, const git_oid *id) {
  return GIT_ENOTFOUND;
}

static inline void configsync_guard_free(git_odb_backend *backend) { free(backend); }

static inline int configsync_guard_loose_objects(git_odb *database, const char *directory) {
  configsync_guard *guard = calloc(1, sizeof *guard + strlen(directory) + 1);
  if (!guard) return GIT_ERROR;
  strcpy(guard->directory, directory);
  guard->backend.version = GIT_ODB_BACKEND_VERSION;
  guard->backend.read = configsync_guard_read;
  guard->backend.read_prefix = configsync_guard_read_prefix;
  guard->backend.read_header = configsync_guard_read_header;
  guard->backend.free = configsync_guard_free;
  // Packs have priority 2, and loose objects 1.
  int code = git_odb_add_backend(database, &guard->backend, 2);
  if (code != 0) free(guard);
  return code;
}
