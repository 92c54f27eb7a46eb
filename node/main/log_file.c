#include "main/log_file.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* Returns the directory part of a path, or "." if it has none. */
static const char *folder_of(const char *path, char copy[PATH_MAX])
{
    snprintf(copy, PATH_MAX, "%s", path);
    return dirname(copy);
}

/* Returns the part of an existing path that follows the data directory, or NULL if the path is
 * outside it. */
static const char *below(const struct config *c, const char *path, char real[PATH_MAX])
{
    char data[PATH_MAX];
    if (!realpath(c->data, data) || !realpath(path, real))
        return NULL;
    size_t n = strlen(data);
    return !strncmp(real, data, n) && (real[n] == '/' || !real[n]) ? real + n : NULL;
}

void log_place_make(const struct config *c)
{
    char copy[PATH_MAX], above[PATH_MAX], real[PATH_MAX];
    struct stat st;
    const char *folder = folder_of(c->log_file, copy);
    if (!*c->log_file || !stat(folder, &st))
        return;
    bool made = !mkdir(c->data, 0750);
    if (!stat(folder, &st))
        return;
    if (below(c, folder_of(folder, above), real))
        (void)mkdir(folder, 0750);
    else if (made)
        (void)rmdir(c->data); /* the log is not in it after all */
}

void log_place_name(const struct config *c, char out[256])
{
    char copy[PATH_MAX], real[PATH_MAX];
    *out = 0;
    const char *rest = *c->log_file ? below(c, folder_of(c->log_file, copy), real) : NULL;
    if (!rest)
        return;
    snprintf(copy, sizeof copy, "%s", c->log_file);
    const char *first = *rest ? rest + 1 : basename(copy);
    snprintf(out, 256, "%.*s", (int)strcspn(first, "/"), first);
}
