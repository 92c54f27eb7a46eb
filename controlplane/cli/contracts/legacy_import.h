/* Keeps a contract that release 0.2.0 made from an AsyncAPI document from becoming stricter when
 * that document is applied again. Its producers may never have sent what that release left out. */
#ifndef CLI_LEGACY_IMPORT_H
#define CLI_LEGACY_IMPORT_H

#include "cli/internal.h"

struct legacy_import {
    const struct cli *c;
    int status; /* the exit code after a message, if the cluster could not be asked */
    char note[640];
};

/* The callback `keeps_legacy` of struct documents; context is a struct legacy_import. */
const char *legacy_import_keeps(void *context, struct slice contract, struct slice legacy);

#endif
