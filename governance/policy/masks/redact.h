/* Removes from a verdict whatever may quote the record, for the ledger and the spans of a masked
 * topic. The record's sender still gets the whole verdict. */
#ifndef POLICY_REDACT_H
#define POLICY_REDACT_H

#include "policy/verdict.h"
#include "schema/schema.h"

struct cel_type;

/* In the path, an asterisk replaces each name that `root`, the type of the contract's values, does
 * not declare. The detail becomes the code's general cause, unless it is known to come from the
 * contract alone. Redacting a verdict again changes nothing. `root` may be NULL. */
void verdict_redact(struct verdict *v, enum schema_format format, const struct cel_type *root);

#endif
