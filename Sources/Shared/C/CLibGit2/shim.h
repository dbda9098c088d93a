#include <git2.h>
#include <git2/sys/repository.h>

// Swift can't call a function of variable arguments.
static inline int configsync_trust_every_owner(void) { return git_libgit2_opts(GIT_OPT_SET_OWNER_VALIDATION, 0); }

// What they change is Git's own business: which settings a working tree has for itself, and where missing objects are.
static inline int configsync_know_extensions(void) {
  const char *names[] = {"worktreeconfig", "partialclone", "preciousobjects"};
  return git_libgit2_opts(GIT_OPT_SET_EXTENSIONS, names, (size_t)3);
}
