#include "cli/contracts/load.h"

#include <errno.h>
#include <sys/stat.h>

_Static_assert((int)CLI_OPTIONS_MAX <= (int)DOCUMENTS_PARAMETERS_MAX, "every --parameter must fit");

static void on_file(void *arg, size_t files_n)
{
    progress_step(arg, files_n, 0);
}

int cli_load(const struct cli *c, struct documents *d, const char *path)
{
    struct progress progress;
    struct err err = {0};
    const char *value;
    d->team = cli_value(c, "team") != NULL ? cli_value(c, "team") : d->team;
    for (d->parameters_n = 0; (value = cli_value_at(c, "parameter", d->parameters_n)) != NULL;)
        d->parameter[d->parameters_n++] = value;
    d->on_file = on_file;
    d->arg = &progress;
    progress_start(&progress, "reading documents");
    int rc = documents_add(d, path, &err);
    progress_end(&progress);
    d->on_file = NULL;
    d->arg = NULL;
    (void)fputs(bytes_cstr(&d->notes), stderr);
    bytes_clear(&d->notes);
    return rc != 0 ? cli_fail(CLI_USAGE, "%s", err.msg) : 0;
}

/* A failure to create a parent is reported by the final mkdir. */
int cli_make_directory(const char *directory)
{
    struct bytes path = {0};
    for (const char *at = directory; *at != '\0'; at++) {
        if (*at == '/' && path.n > 0)
            (void)mkdir(bytes_cstr(&path), 0777);
        bytes_add_u8(&path, (uint8_t)*at);
    }
    bytes_free(&path);
    if (mkdir(directory, 0777) != 0 && errno != EEXIST)
        return cli_fail(CLI_REFUSED, "%s: %s", directory, strerror(errno));
    return 0;
}
