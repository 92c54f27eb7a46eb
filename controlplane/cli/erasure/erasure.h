/* Commands for personal data. */
#ifndef CLI_ERASURE_ERASURE_H
#define CLI_ERASURE_ERASURE_H

#include "base/bytes.h"
#include "base/err.h"
#include "cli/bodies.h"

/* ---- erasure.c: writ erase status, list and export. */
/* Prints the report of an erasure in c->format. With `waits` it first waits until the erasure is
 * done, for at most timeout_ms unless that is 0, and shows progress on standard error. Returns an
 * exit code, which is CLI_REFUSED if it has waited in vain. */
int cli_erasure_follow(const struct cli *c, int64_t id, bool waits, int64_t timeout_ms);

/* ---- subjects_file.c: The file of writ erase --subjects. */
struct subjects_file {
    struct bytes text;
    struct slice *id; /* distinct, in `text` */
    size_t n, cap;
};

/* Reads f->text, which it overwrites, as CSV with one column (docs/reference/erasures.md). Errors
 * begin with `name`, and never quote an ID. */
int subjects_file_parse(struct subjects_file *f, const char *name, struct err *err);
void subjects_file_free(struct subjects_file *f);

#endif
