#include "main/dev/files.h"

#include <sys/stat.h>

static void add(struct dev_files *f, const char *path)
{
    struct stat st;
    if (strcmp(path, "-") == 0 ||
        (stat(path, &st) == 0 && !S_ISDIR(st.st_mode) && !S_ISREG(st.st_mode)))
        (void)err_set(&f->err, ERR_INVALID, "%s cannot be watched; name a directory or a file",
                      strcmp(path, "-") == 0 ? "standard input" : path);
    else if (documents_add(&f->documents, path, &f->err) == 0 || f->documents.found_none)
        f->err = (struct err){0};
}

void dev_files_read(const struct cli *c, struct dev_files *out)
{
    const char *value;
    struct documents *d = &out->documents;
    *out = (struct dev_files){.documents.team = cli_value(c, "team")};
    while ((value = cli_value_at(c, "parameter", d->parameters_n)) != NULL)
        d->parameter[d->parameters_n++] = value;
    for (size_t i = 0; !out->err.code && (value = cli_value_at(c, "file", i)) != NULL; i++)
        add(out, value);
}

bool dev_files_equal(const struct dev_files *a, const struct dev_files *b)
{
    if (a->err.code || b->err.code)
        return strcmp(a->err.msg, b->err.msg) == 0;
    return slice_eq(bytes_slice(&a->documents.json), bytes_slice(&b->documents.json));
}

void dev_files_free(struct dev_files *f)
{
    documents_free(&f->documents);
    f->err = (struct err){0};
}
