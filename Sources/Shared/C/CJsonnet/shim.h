#include <libjsonnet.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>

// Swift can't call a function of variable arguments.
static inline int configsync_die_with_parent(void) { return prctl(PR_SET_PDEATHSIG, SIGKILL); }

// libjsonnet up to 0.18 takes what is imported as a text that ends at a NUL, later ones with its length. Here it is the
// former: the text of an import, or why there is none; made with `jsonnet_realloc`.
typedef char *configsync_load(void *owner, const char *folder, const char *path, char **found, int *succeeded);

struct configsync_loader {
  configsync_load *load;
  void *owner;
};

static inline char *configsync_import_text(
    void *loader, const char *folder, const char *path, char **found, int *succeeded) {
  const struct configsync_loader *from = (const struct configsync_loader *)loader;
  return from->load(from->owner, folder, path, found, succeeded);
}

static inline int configsync_import_bytes(
    void *loader, const char *folder, const char *path, char **found, char **bytes, size_t *count) {
  int succeeded = 0;
  *bytes = configsync_import_text(loader, folder, path, found, &succeeded);
  *count = *bytes ? strlen(*bytes) : 0;
  return succeeded && *bytes ? 0 : 1;
}

// Defines a function of one argument for `std.native`.
static inline void configsync_define_function(
    struct JsonnetVm *machine, const char *name, JsonnetNativeCallback *function, void *owner) {
  const char *const parameters[] = {"argument", NULL};
  jsonnet_native_callback(machine, name, function, owner, parameters);
}

// Evaluates a program; `load` is asked for what it imports.
static inline char *configsync_evaluate(
    struct JsonnetVm *machine, const char *name, const char *program, int *failed, configsync_load *load, void *owner) {
  struct configsync_loader loader = {load, owner};
  jsonnet_import_callback(
      machine,
      _Generic((JsonnetImportCallback *)0,
          char *(*)(void *, const char *, const char *, char **, int *): configsync_import_text,
          default: configsync_import_bytes),
      &loader);
  return jsonnet_evaluate_snippet(machine, name, program, failed);
}
