/* The file of writ erase --subjects. */
#ifndef CLI_SUBJECTS_FILE_H
#define CLI_SUBJECTS_FILE_H

#include "base/bytes.h"
#include "base/err.h"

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
