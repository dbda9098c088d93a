#include <git2.h>
#include <git2/sys/repository.h>

// Swift can't call a function of variable arguments.
static inline void configsync_check_owners(int enabled) { git_libgit2_opts(GIT_OPT_SET_OWNER_VALIDATION, enabled); }

// Limits the memory and descriptors that libgit2 uses for all repositories of the process.
static inline void configsync_limit_resources(size_t window_bytes, size_t mapped_bytes, size_t open_packs) {
  git_libgit2_opts(GIT_OPT_ENABLE_CACHING, 0);
  git_libgit2_opts(GIT_OPT_SET_MWINDOW_SIZE, window_bytes);
  git_libgit2_opts(GIT_OPT_SET_MWINDOW_MAPPED_LIMIT, mapped_bytes);
  git_libgit2_opts(GIT_OPT_SET_MWINDOW_FILE_LIMIT, open_packs);
}

// These extensions leave the object database as it is. Git itself is asked for the references in a reftable.
static inline int configsync_know_extensions(void) {
  const char *names[] = {"worktreeconfig", "partialclone",      "preciousobjects",
                         "refstorage",     "relativeworktrees", "submodulepathconfig"};
  return git_libgit2_opts(GIT_OPT_SET_EXTENSIONS, names, sizeof names / sizeof *names);
}
