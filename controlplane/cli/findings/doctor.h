/* writ doctor and its subcommands. */
#ifndef CLI_DOCTOR_H
#define CLI_DOCTOR_H

#include "cli/bodies.h"

/* doctor_bundle.c: writes the file for a bug report. `findings` may be a failure. */
int doctor_write_bundle(const struct cli *c, const char *path, const struct answer *findings);

#endif
