// A statically linked glibc still loads NSS and iconv modules from the host. They belong to another glibc, if they
// exist at all, and can crash the process. These definitions keep the static binary from loading any.

#include <errno.h>
#include <iconv.h>
#include <nss.h>

// Overrides /etc/nsswitch.conf with the services that are built into glibc 2.34 and later.
__attribute__((constructor)) static void use_builtin_name_services(void) {
  __nss_configure_lookup("hosts", "files dns");
  __nss_configure_lookup("passwd", "files");
  __nss_configure_lookup("group", "files");
  __nss_configure_lookup("services", "files");
}

// Linked with --wrap=iconv_open, for the libraries that refer to it.
iconv_t __wrap_iconv_open(const char *to, const char *from) {
  errno = EINVAL;
  return (iconv_t)-1;
}

// The startup code of a static binary registers its unwind tables, and libgcc then sorts them when jemalloc starts,
// which doubles the startup time. Without the registration, it uses the linker's sorted index.
void __wrap___register_frame_info(const void *tables, void *object) {}
void *__wrap___deregister_frame_info(const void *tables) { return 0; }
