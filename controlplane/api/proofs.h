/* The routes behind `writ prove`. Internal to the module. */
#ifndef API_PROOFS_H
#define API_PROOFS_H

#include "api/internal.h"

void api_get_record_statement(struct api_ctx *x);
void api_get_evidence_statement(struct api_ctx *x);
void api_get_proof_key(struct api_ctx *x);

#endif
