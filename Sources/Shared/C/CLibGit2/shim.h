#include <git2.h>
#include <git2/sys/repository.h>

// Swift can't call a function of variable arguments.
static inline int configsync_trust_every_owner(void) { return git_libgit2_opts(GIT_OPT_SET_OWNER_VALIDATION, 0); }

// Limits the memory and descriptors that libgit2 uses for all repositories of the process.
static inline void configsync_limit_resources(size_t window_bytes, size_t mapped_bytes, size_t open_packs) {
  git_libgit2_opts(GIT_OPT_ENABLE_CACHING, 0);
  git_libgit2_opts(GIT_OPT_SET_MWINDOW_SIZE, window_bytes);
  git_libgit2_opts(GIT_OPT_SET_MWINDOW_MAPPED_LIMIT, mapped_bytes);
  git_libgit2_opts(GIT_OPT_SET_MWINDOW_FILE_LIMIT, open_packs);
}

// What they change is Git's own business: which settings a working tree has for itself, and where missing objects are.
static inline int configsync_know_extensions(void) {
  const char *names[] = {"worktreeconfig", "partialclone", "preciousobjects"};
  return git_libgit2_opts(GIT_OPT_SET_EXTENSIONS, names, (size_t)3);
}
