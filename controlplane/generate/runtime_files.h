/* The fixed files of generated Python packages: those in python/, and the signing helper. */
#ifndef GENERATE_RUNTIME_FILES_H
#define GENERATE_RUNTIME_FILES_H

#include "base/bytes.h"

/* What the files of both packages import, as items of a list in pyproject.toml. */
#define RUNTIME_DEPENDENCIES "\"cryptography\", \"msgspec>=0.23\""

enum runtime_packages {
    RUNTIME_DEFAULT = 1,
    RUNTIME_ASYNC = 2,
    RUNTIME_BOTH = RUNTIME_DEFAULT | RUNTIME_ASYNC,
};

struct runtime_file {
    const char *name; /* in the package, such as "_values.py" */
    enum runtime_packages packages;
    struct slice text;
};

extern const struct runtime_file runtime_files[];
extern const size_t runtime_files_n;

/* Appends the file as a package has it. */
void runtime_file_write(const struct runtime_file *file, struct bytes *out);

#endif
