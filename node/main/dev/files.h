/* The files of writ dev. A change is found by reading them again, which also covers schemas in
 * other directories, links, and file systems without notifications. */
#ifndef MAIN_DEV_FILES_H
#define MAIN_DEV_FILES_H

#include "cli/tool.h"
#include "documents/documents.h"

struct dev_files {
    struct documents documents;
    struct err err; /* code 0: all files were read */
};

/* Reads what the options -f name. A directory may have no documents. */
void dev_files_read(const struct cli *c, struct dev_files *out);
bool dev_files_equal(const struct dev_files *a, const struct dev_files *b);
void dev_files_free(struct dev_files *f);

#endif
