/* Document loading for commands. */
#ifndef CLI_LOAD_H
#define CLI_LOAD_H

#include "cli/internal.h"
#include "documents/documents.h"

/* documents_add with --team and --parameter, a progress bar, and the notes on standard error.
 * Returns 0, or the exit code after a message. */
int cli_load(const struct cli *c, struct documents *d, const char *path);
/* Also creates the parents. Returns 0, or the exit code after a message. */
int cli_make_directory(const char *directory);

/* diff.c: {"kind","name"} of each document that the cluster has and these lack, comma-separated. 0,
 * or the exit code after a message. */
int diff_lacking(const struct cli *c, const struct documents *d, struct bytes *out);

#endif
