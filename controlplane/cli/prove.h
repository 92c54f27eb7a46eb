/* writ prove, writ verify-proof and writ audit key. */
#ifndef CLI_PROVE_H
#define CLI_PROVE_H

#include "cli/internal.h"

int cli_prove(struct cli *c);
int cli_verify_proof(struct cli *c);
int cli_audit_key(struct cli *c);

#endif
