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

/* Reads one ID from each line of f->text, which it may convert to UTF-8. White space around an ID
 * and empty lines are ignored. Errors begin with `name`, and never quote an ID. */
int subjects_file_parse(struct subjects_file *f, const char *name, struct err *err);
void subjects_file_free(struct subjects_file *f);

#endif
