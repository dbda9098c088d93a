// Calls about processes that Swift can't make: they are variadic, need macros, or are extensions of glibc.
#include <linux/memfd.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <sys/prctl.h>
// Swift's Glibc module lacks extended attributes, which hold ACLs.
#include <sys/xattr.h>

// Forbids core dumps of this process, and debuggers of the same user.
static inline void cprocess_forbid_dumps(void) { prctl(PR_SET_DUMPABLE, 0, 0, 0, 0); }

// Makes this process the parent of its descendants whose own parents end.
static inline void cprocess_adopt_orphans(void) { prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); }

// Returns the descriptor of a new file in memory, or -1.
static inline int cprocess_memory_file(void) {
  extern int memfd_create(const char *, unsigned int);
  return memfd_create("configsync", MFD_CLOEXEC);
}

// Lets a child inherit no descriptor from `first` on.
static inline void cprocess_close_from(posix_spawn_file_actions_t *actions, int first) {
  extern int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *, int);
  posix_spawn_file_actions_addclosefrom_np(actions, first);
}

// Returns true if this process ignores a signal.
static inline bool cprocess_ignores(int number) {
  struct sigaction action;
  return sigaction(number, 0, &action) == 0 && action.sa_handler == SIG_IGN;
}

// Creates a pipe with flags such as O_CLOEXEC. Returns 0, or -1.
static inline int cprocess_pipe(int ends[2], int flags) {
  extern int pipe2(int[2], int);
  return pipe2(ends, flags);
}

// Returns true if the kernel sent a signal, as it does for a key typed at a terminal.
static inline bool cprocess_is_from_kernel(const siginfo_t *origin) { return origin->si_code == SI_KERNEL; }

// POSIX_SPAWN_SETSID, which glibc declares only for GNU sources.
static const int cprocess_spawn_session = 0x80;
