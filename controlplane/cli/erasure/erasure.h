/* writ erase status, list and export. */
#ifndef CLI_ERASURE_H
#define CLI_ERASURE_H

#include "cli/bodies.h"

/* Prints the report of an erasure in c->format. With `waits` it first waits until the erasure is
 * done, for at most timeout_ms unless that is 0, and shows progress on standard error. Returns an
 * exit code, which is CLI_REFUSED if it has waited in vain. */
int cli_erasure_follow(const struct cli *c, int64_t id, bool waits, int64_t timeout_ms);

int cli_erase_status(struct cli *c);
int cli_erase_list(struct cli *c);
int cli_erase_export(struct cli *c);

#endif
