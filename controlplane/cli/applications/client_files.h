/* The files that writ client-config reads and writes. Functions that return int return 0, or an
 * exit code after a message. Texts are in the arena. */
#ifndef CLI_CLIENT_FILES_H
#define CLI_CLIENT_FILES_H

#include "cli/internal.h"

/* Reads the one line of the file that the option names. *out is NULL without the option. */
int client_files_secret(const struct cli *c, const char *option, struct arena *a, const char **out);
/* Reads certificates in any format, and returns them in PEM. */
int client_files_authorities(const char *path, struct arena *a, const char **pem);
/* Whether the file has this text in it. */
bool client_files_contains(const char *path, const char *text);
const char *client_files_absolute(const char *path, struct arena *a);

/* A client certificate and its key. */
struct client_identity {
    const char *certificate_file, *key_file; /* absolute */
    const char *converted; /* both in PEM, if the client cannot read those files; otherwise NULL */
};
/* Reads the files of --certificate and --key. `in_one_file`: the client needs both in one. */
int client_files_identity(const struct cli *c, bool in_one_file, struct arena *a,
                          struct client_identity *out);

/* Replaces the file atomically by one that only its owner can read. */
int client_files_write(const char *path, struct slice text, struct arena *a);

#endif
