/* A foreign signature is well formed, but its context does not match its record: it was made for
 * another topic, key or header value (docs/reference/signatures.md). The context is a hash, so it
 * does not show which. */
#ifndef POLICY_FOREIGN_SIGNATURE_H
#define POLICY_FOREIGN_SIGNATURE_H

#include "policy/contract.h"
#include "policy/verdict.h"
#include "sign/sign.h"

/* False if the contract relies on each record's signature. */
bool foreign_signature_may_be_ignored(const struct contract *c);
/* Does the record count as unsigned, although it has a signature header? `c` may be NULL. */
bool foreign_signature_is_ignored(const struct contract *c, const struct sign_record *r);
/* If the signature for which `r` is rejected is foreign, adds that and the remedy to the detail. */
void foreign_signature_advise(const struct contract *c, const struct sign_envelope *e,
                              const struct sign_record *r, struct verdict *v);

#endif
