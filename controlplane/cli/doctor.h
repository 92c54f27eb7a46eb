/* writ doctor and its subcommands. */
#ifndef CLI_DOCTOR_H
#define CLI_DOCTOR_H

#include "cli/bodies.h"

int cli_doctor(struct cli *c);
int cli_doctor_accept(struct cli *c);
int cli_doctor_revoke(struct cli *c);
/* doctor_bundle.c: writes the file for a bug report. `findings` may be a failure. */
int doctor_write_bundle(const struct cli *c, const char *path, const struct answer *findings);

#endif
