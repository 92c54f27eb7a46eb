#include "cli/contracts/load.h"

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
    d->team = cli_value(c, "team");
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
