#include <sys/prctl.h>

// Forbids core dumps of this process, and debuggers of the same user. Swift can't call the variadic prctl.
static inline void cprocess_forbid_dumps(void) { prctl(PR_SET_DUMPABLE, 0, 0, 0, 0); }
