#ifndef POLICY_ERRORS_H
#define POLICY_ERRORS_H

#include "policy/contract.h"

/* Writes what document_errors_write has for one error, into an object that is open. */
void document_error_write_members(const struct document_error *e, struct json_writer *w);

#endif
