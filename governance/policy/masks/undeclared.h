/* What a mask without `show` hides outside the value: the headers and the members of keys that the
 * contract does not declare. A mask of an earlier release keeps showing them (kept_list.h). */
#ifndef POLICY_UNDECLARED_H
#define POLICY_UNDECLARED_H

#include "policy/contract.h"

bool contract_hides_undeclared(const struct contract *c);
/* Are keys reduced to the members that their schema declares? */
bool contract_limits_key(const struct contract *c);
bool contract_hides_undeclared_header(const struct contract *c, struct slice name);
/* For that reason, or because personal_marks_header says so. */
bool contract_hides_header(const struct contract *c, struct slice name);

/* A header that `was` hides as undeclared, and that `now` names and shows, at least as a pseudonym.
 * It is borrowed from `now`. SLICE_NULL: there is none. */
struct slice contract_find_shown_header(const struct contract *was, const struct contract *now);

#endif
