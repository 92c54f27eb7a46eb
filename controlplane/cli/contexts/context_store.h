/* The named contexts of a user. Below the directory of settings ($XDG_CONFIG_HOME/writ or
 * ~/.config/writ), each is a directory contexts/NAME that only its owner can read, and the file
 * current-context names the chosen one. */
#ifndef CLI_CONTEXT_STORE_H
#define CLI_CONTEXT_STORE_H

#include "base/bytes.h"
#include "base/err.h"

enum {
    CONTEXT_NAME_BYTES = 64,   /* with the terminator */
    CONTEXT_PATH_BYTES = 1024, /* as in struct client_target */
    CONTEXTS_MAX = 1000,
};

enum context_file {
    CONTEXT_TOKEN, /* a token, or user:password */
    CONTEXT_AUTHORITY,
    CONTEXT_CERTIFICATE,
    CONTEXT_KEY_PASSWORD,
    CONTEXT_FILES_N
};

/* It has either a server or the data directory of a local node. Other texts are "" if unset. */
struct context {
    char name[CONTEXT_NAME_BYTES];
    char server[CONTEXT_PATH_BYTES], data[CONTEXT_PATH_BYTES];
    char file[CONTEXT_FILES_N][CONTEXT_PATH_BYTES]; /* paths */
};

/* Appends the path of a file in the directory of settings, and returns all of *out. */
const char *context_store_path(struct bytes *out, const char *file);
int context_store_check_name(const char *name, struct err *err);
/* The name of the chosen context, which need not exist; "" if none is chosen. */
int context_store_current(char name[CONTEXT_NAME_BYTES], struct err *err);
int context_store_choose(const char *name, struct err *err); /* NULL: none */
bool context_store_has(const char *name);
int context_store_read(const char *name, struct context *out, struct err *err);
/* Stores the context, and keeps nothing of an earlier one with its name. A file whose `content` is
 * not empty is stored with it; for the others, only the path is stored. */
int context_store_write(const struct context *x, const struct bytes content[CONTEXT_FILES_N],
                        struct err *err);
int context_store_remove(const char *name, struct err *err);
/* Calls `each` in the order of the names. */
int context_store_list(void (*each)(void *arg, const char *name), void *arg, struct err *err);

#endif
