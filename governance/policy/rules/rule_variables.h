/* The variables `headers` and `writer` of rules. Their values borrow the arguments. */
#ifndef POLICY_RULE_VARIABLES_H
#define POLICY_RULE_VARIABLES_H

#include "cel/value.h"
#include "policy/judge.h"

extern const struct cel_type rule_headers_type, rule_writer_type;

struct cel_value rule_headers_value(const struct judge_record *rec);
/* `signer` is NULL if the record is not signed. */
struct cel_value rule_writer_value(struct cel_run *run, const struct judge_context *ctx,
                                   const struct producer *signer);

#endif
