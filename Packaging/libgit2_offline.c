// These definitions take the place of libgit2 1.5's ssh, TLS and Kerberos in a release, so that the linker needs none
// of their libraries. The program reads only local objects with libgit2: Git itself fetches and pushes.

#include <git2.h>

static int refuse(void) {
  git_error_set_str(GIT_ERROR_NET, "this program's libgit2 makes no secure connections");
  return GIT_ERROR;
}

int git_transport_ssh_global_init(void) { return GIT_OK; }
int git_smart_subtransport_ssh(void *out, void *owner, void *parameter) { return refuse(); }

int git_mbedtls_stream_global_init(void) { return GIT_OK; }
int git_mbedtls_stream_new(void *out, const char *host, const char *port) { return refuse(); }
int git_mbedtls_stream_wrap(void *out, void *stream, const char *host) { return refuse(); }
int git_mbedtls__set_cert_location(const char *file, const char *folder) { return refuse(); }

int git_http_auth_negotiate(void *out, const void *url) { return refuse(); }
