/* Masked records that are produced. Internal to the module. */
#ifndef ADMIT_WRITTEN_BACK_H
#define ADMIT_WRITTEN_BACK_H

#include "admit/admit.h"
#include "policy/limits.h"

/* Does a header say that the contract of this topic has masked the record? */
bool admit_is_masked_by(const struct view_topic *t, const struct wire_record *record);

/* The contract without what a mask breaks: signatures, rules, hidden headers and keys, and the
 * size. It points into itself, so it must not be moved. */
struct masked_terms {
    struct judge_context ctx;
    struct contract contract;
    struct slice header[POLICY_HEADERS_MAX];
};
/* Borrows all that `of` borrows. */
void admit_masked_terms(const struct judge_context *of, struct masked_terms *out);

#endif
